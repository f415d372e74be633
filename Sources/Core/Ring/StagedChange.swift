// What operators want of the cluster's members, before it is planned and committed: one change for each node, in which the
// last word on each of its properties stands. Applying a change that has come about already changes nothing.

import CoteriePrimitives

/// What is staged for one node.
public struct StagedChange: Hashable, Sendable {
    /// A process that waits to be taken in.
    public struct Joining: Hashable, Sendable {
        public var peer: Endpoint
        public var http: Endpoint
        /// Drawn by the process that offers itself, so that it is not staged again where an operator has refused it; 0: an
        /// operator staged it.
        public var process: UInt64

        public init(peer: Endpoint, http: Endpoint, process: UInt64 = 0) {
            self.peer = peer
            self.http = http
            self.process = process
        }
    }

    /// The node's name.
    public var node: String
    /// Set for a node that is to join.
    public var joining: Joining?
    /// Whether it is to hand its slots over and leave, or is lost for ever.
    public var standing: Member.Standing?
    public var weight: Int?
    public var zone: String?
    /// A member that leaves, and whose weight and zone this one takes over where nothing else is said.
    public var replaces: String?

    public init(
        node: String, joining: Joining? = nil, standing: Member.Standing? = nil, weight: Int? = nil,
        zone: String? = nil,
        replaces: String? = nil
    ) {
        self.node = node
        self.joining = joining
        self.standing = standing
        self.weight = weight
        self.zone = zone
        self.replaces = replaces
    }

    /// A node that is to join, as it wants to be.
    public init(joining member: Member) {
        self.init(
            node: member.name, joining: Joining(peer: member.peer, http: member.http), weight: member.weight,
            zone: member.zone)
    }

    /// What no member can have: the first of its name, zone, weight and addresses that a layout would refuse; nil where all may be.
    public var objection: LayoutError? {
        if !isValidName(node) { return .badName(what: "member", name: node) }
        if let zone, !isValidName(zone) { return .badName(what: "zone", name: zone) }
        if let weight, !LayoutLimits.weight.contains(weight) { return .weightOutOfRange(member: node, weight: weight) }
        for (listener, endpoint) in [("peer", joining?.peer), ("http", joining?.http)] {
            guard let endpoint, !endpoint.hasValidHost || !LayoutLimits.ports.contains(endpoint.port) else { continue }
            return .badEndpoint(member: node, listener: listener, endpoint: endpoint)
        }
        return nil
    }

    /// This change, and over it what `later` says of the same node.
    public func merging(_ later: StagedChange) -> StagedChange {
        StagedChange(
            node: node, joining: later.joining ?? joining, standing: later.standing ?? standing,
            weight: later.weight ?? weight, zone: later.zone ?? zone, replaces: later.replaces ?? replaces)
    }
}

/// Why a staged change cannot be planned.
public enum StagedChangeError: Error, Hashable, Sendable, CustomStringConvertible {
    case unknownNode(String, known: [String])
    /// Another member has the name.
    case nameTaken(String, at: Endpoint)

    public var description: String {
        switch self {
        case .unknownNode(let name, let known):
            "there is no node \"\(name)\"\(NearestName.suggestion(for: name, among: known)); there are: "
                + known.joined(separator: ", ")
        case .nameTaken(let name, let endpoint):
            "\"\(name)\" cannot join: the cluster has a node of that name at \(endpoint)"
        }
    }
}

extension Layout {
    /// The members as they are to be once the changes have come about; new ones get numbers from `nextMember` on, in the
    /// order of their names. O(changes × members).
    public func members(after changes: [StagedChange]) throws(StagedChangeError) -> [Member] {
        var members = members
        var number = nextMember.rawValue
        let changes = changes.sorted { $0.node < $1.node }
        for change in changes where !members.contains(where: { $0.name == change.node }) {
            guard let joining = change.joining else {
                // It has left as it was to.
                if change.standing != nil { continue }
                throw .unknownNode(change.node, known: self.members.map(\.name))
            }
            members.append(
                Member(number: MemberNumber(number), name: change.node, peer: joining.peer, http: joining.http))
            number += 1
        }
        for change in changes {
            guard let index = members.firstIndex(where: { $0.name == change.node }) else { continue }
            if let joining = change.joining, joining.peer != members[index].peer {
                throw .nameTaken(change.node, at: members[index].peer)
            }
            if let old = change.replaces {
                guard let place = members.firstIndex(where: { $0.name == old }) else {
                    if member(named: change.node) != nil { continue }
                    throw .unknownNode(old, known: self.members.map(\.name))
                }
                members[index].weight = members[place].weight
                members[index].zone = members[place].zone
                if members[place].standing == .staying { members[place].standing = .leaving }
            }
            if let weight = change.weight { members[index].weight = weight }
            if let zone = change.zone { members[index].zone = zone }
            // Nothing can be handed over by a member that is lost.
            if let standing = change.standing, standing != .leaving || members[index].standing != .lost {
                members[index].standing = standing
            }
        }
        return members
    }

    /// Whether nothing is left to do for a change. False for one that cannot be planned.
    public func hasDone(_ change: StagedChange) -> Bool {
        var change = change
        // A process that has asked to join may have moved since it became a member.
        if change.joining?.process ?? 0 != 0, member(named: change.node) != nil { change.joining = nil }
        return (try? members(after: [change])) == members
    }
}

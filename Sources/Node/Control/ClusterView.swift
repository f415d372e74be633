// What a node believes about its cluster. Only the machines of this module can change it, each its own part; all others read it.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

/// The layout, the peers, the round and the time, as control publishes them.
@usableFromInline package final class ClusterView {
    @usableFromInline package let node: NodeContext

    @usableFromInline package internal(set) var layout: Layout {
        didSet {
            rules = Self.rules(of: layout, node.types)
            (spansZones, zones) = (layout.spansZones, ZoneTable(layout))
        }
    }

    /// The rules of the layout's bucket types, in their order.
    package private(set) var rules: [TypeRule]
    package private(set) var spansZones: Bool
    package private(set) var zones: ZoneTable
    /// The newest epoch that was to be recorded, whether or not the disk took it.
    package internal(set) var newestToldEpoch = Epoch(0)
    /// This member has handed everything over and may be dismissed at any moment, so it keeps no more hints.
    package internal(set) var isDeparting: Bool
    package internal(set) var peers = MemberTable<Peer>()
    package internal(set) var startUpGrace: StartUpGrace?
    package internal(set) var clocks: WallClocks
    package internal(set) var rounds = Rounds()
    package internal(set) var transition = Transition()
    package internal(set) var properties = PropertiesTable()
    var introduction = IntroductionAnswers()
    /// Nil until this store votes.
    var votes: Votes?
    package internal(set) var isStopping = false
    package internal(set) var hasStopped = false

    package init(_ node: NodeContext, layout: Layout) {
        self.node = node
        self.layout = layout
        rules = Self.rules(of: layout, node.types)
        spansZones = layout.spansZones
        zones = ZoneTable(layout)
        isDeparting = layout.departed.contains(node.me)
        clocks = WallClocks(most: node.settings.maxClockSkew)
        for member in layout.members where member.number != node.me { peers[member.number] = Peer() }
    }

    private static func rules(of layout: Layout, _ types: TypeRegistry) -> [TypeRule] {
        layout.bucketTypes.map { TypeRule($0.kind, in: types) }
    }

    // MARK: Keys and owners

    package func rule(of key: ObjectKey) -> TypeRule {
        if key.isReserved { return .typed(key.isPage ? StoredPage.type : OperationLedger.type) }
        return layout.typeIndex(of: key).map { rules[$0] } ?? .siblings
    }

    /// See `TypeRule.removal`. A ledger's entries also expire by rounds.
    package func removal(of key: ObjectKey) -> ByteBuffer? {
        guard key.isReserved, !key.isPage else { return rule(of: key).removal }
        return OperationLedger.Record.sweep(in: rounds.current).canonicalBytes()
    }

    package func owners(of group: Group) -> [MemberNumber] { layout.preferenceList(for: group).primaries }
    package func otherOwners(of group: Group) -> [MemberNumber] { owners(of: group).filter { $0 != node.me } }
    package func owns(_ group: Group) -> Bool { layout.isOwner(node.me, of: group) }

    /// The key's group, if this node owns it.
    package func ownGroup(of key: ObjectKey) -> Group? { layout.group(of: key).flatMap { owns($0) ? $0 : nil } }

    // MARK: Members

    /// All other members, ascending.
    package var otherMembers: [MemberNumber] { peers.keys }
    var otherVoters: [MemberNumber] { layout.voters.filter { $0 != node.me } }

    /// All other members that are not declared lost.
    var witnesses: [MemberNumber] {
        layout.members.filter { $0.number != node.me && $0.standing != .lost }.map(\.number)
    }

    package func name(of member: MemberNumber) -> String { layout.name(of: member) }

    package func names(of members: [MemberNumber], separator: String = ", ") -> String {
        members.map(name(of:)).joined(separator: separator)
    }

    /// Whether a message can leave for the member. Control messages also go to members that are held dead, perhaps wrongly.
    package func isConnected(_ member: MemberNumber) -> Bool { peers[member]?.isConnected ?? false }

    /// Whether a request may count on the member: it is connected and not dead. A suspect is reachable.
    package func isReachable(_ member: MemberNumber) -> Bool {
        peers[member].map { $0.isConnected && !$0.isDead } ?? false
    }

    /// Whether the member is connected and nobody suspects it.
    package func isWell(_ member: MemberNumber) -> Bool { peers[member]?.isWell ?? false }

    /// Whether the member is well, and has not owed this node an answer for `patience` (`hintAfter` unless given). Behind a link that passes nothing a member
    /// stays alive, because other members reach it.
    package func isResponsive(_ member: MemberNumber, _ now: Now, within patience: TimeSpan? = nil) -> Bool {
        guard let peer = peers[member], peer.isWell else { return false }
        return peer.silentSince.map { now.monotonic - $0 < (patience ?? node.settings.hintAfter) } ?? true
    }

    /// Whether the member is disconnected, and not given up yet.
    package func mayComeBack(_ member: MemberNumber) -> Bool {
        peers[member].map { !$0.isConnected && !$0.isDead } ?? false
    }

    /// Whether the member has yet to connect after this node's start, and is still waited for.
    package func isAwaitedAfterStart(_ member: MemberNumber, _ now: Now) -> Bool {
        guard let startUpGrace, now.monotonic < startUpGrace.until else { return false }
        return startUpGrace.unmet.contains(member) && mayComeBack(member)
    }

    /// For the status: why the member cannot answer; nil if no reason is known.
    package func obstacle(_ member: MemberNumber) -> String? {
        guard let peer = peers[member] else { return member == node.me ? nil : "the layout does not have it" }
        return peer.isWell ? nil : "it is \(peer.status), \(peer.isConnected ? "connected" : "not connected")"
    }

    // MARK: Rounds and time

    /// Whether content that left a store in that round is refused. Anti-entropy brings what is still valid of it.
    package func isTooOld(_ round: UInt64) -> Bool { rounds.isTooOld(round) }

    /// Whether this node can tell which content is too old. An old copy cannot before its jump is durable.
    package var knowsRound: Bool {
        rounds.current > 0 && (!rounds.isJumping || node.settings.omitted == .roundBeforeRebuild)
    }

    /// Whether a majority confirms this node's clock, so that the node can tell that a key has expired.
    package var isClockAgreed: Bool { clocks.isAgreed || node.settings.omitted == .agreeingOnTime }

    // MARK: Introductions and votes

    /// Whether a majority of the other members, and of the other voters, has answered this incarnation's introduction.
    package var isAcquainted: Bool {
        // This is asked with each answer. In a large cluster most answers come too early, and nobody need be counted.
        if layout.presentCount > 1, introduction.answered.count <= (layout.presentCount - 1) / 2 { return false }
        return introduction.answered.hasMost(of: witnesses) && introduction.answered.hasMost(of: otherVoters)
    }

    /// Whether the lost store cannot have known a newer layout than this node has, or no other member knows one.
    package var knowsNewestLayout: Bool {
        introduction.acceptedNothing.hasMost(of: otherVoters) || introduction.answered.isSuperset(of: witnesses)
    }

    /// Whether this member remembers its votes, or has restored them.
    package var canVote: Bool { votes?.canVote ?? false }

    /// The record of this member's votes; nil until it votes.
    package var votesRecord: MetadataChange? { votes?.record }

    /// The record of a member that has lost its votes.
    package var lostVotesRecord: MetadataChange { Votes(version: layout.epoch, isWhole: false).record }
}

extension Set<MemberNumber> {
    /// Whether more than half of these members are in the set, or there are none.
    fileprivate func hasMost(of members: [MemberNumber]) -> Bool {
        members.isEmpty || members.count(where: contains) > members.count / 2
    }
}

extension Votes {
    var record: MetadataChange { MetadataChange(name: MetadataName.votes, value: encoded()) }
}

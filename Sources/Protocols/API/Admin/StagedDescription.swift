// `/admin/staged`, `/admin/plan`: what is to become of the cluster's members, as JSON.

import CoteriePrimitives
import CoterieRing

/// What is staged for one node. Of what is absent nothing is changed.
public struct StagedDescription: Codable, Hashable, Sendable {
    /// Where a node listens that is to join.
    public struct Joining: Codable, Hashable, Sendable {
        public var peer: String
        public var http: String

        public init(peer: String, http: String) {
            self.peer = peer
            self.http = http
        }
    }

    public var node: String
    public var join: Joining?
    /// `staying`, `leaving` (hands its slots over, then goes) or `lost` (gone for ever: its slots are rebuilt).
    public var standing: String?
    public var weight: Int?
    public var zone: String?
    /// The member whose place it takes.
    public var replaces: String?

    public init(
        node: String, join: Joining? = nil, standing: String? = nil, weight: Int? = nil, zone: String? = nil,
        replaces: String? = nil
    ) {
        self.node = node
        self.join = join
        self.standing = standing
        self.weight = weight
        self.zone = zone
        self.replaces = replaces
    }

    public init(_ change: StagedChange) {
        self.init(
            node: change.node, join: change.joining.map { Joining(peer: "\($0.peer)", http: "\($0.http)") },
            standing: change.standing.map { "\($0)" }, weight: change.weight, zone: change.zone,
            replaces: change.replaces)
    }

    /// The change; throws what is wrong with it, and what is allowed.
    package func change() throws(RiakConventions.Refusal) -> StagedChange {
        var joining: StagedChange.Joining?
        if let join {
            do throws(EndpointError) {
                joining = StagedChange.Joining(peer: try Endpoint.parse(join.peer), http: try Endpoint.parse(join.http))
            } catch {
                throw .bad("\(error)")
            }
        }
        var standing: Member.Standing?
        if let text = self.standing {
            standing = Member.Standing.allCases.first { "\($0)" == text }
            guard standing != nil else {
                let known = Member.Standing.allCases.map { "\($0)" }.joined(separator: ", ")
                throw .bad("standing is \"\(printable(text))\"; allowed are \(known)")
            }
        }
        let change = StagedChange(
            node: node, joining: joining, standing: standing, weight: weight, zone: zone, replaces: replaces)
        if let objection = change.objection { throw .bad("\(objection)") }
        return change
    }
}

/// What a commit would do.
public struct PlanDescription: Codable, Hashable, Sendable {
    /// Names the next layout: a commit that gives it does exactly this, or nothing.
    public var id: String
    /// The version that would follow.
    public var version: UInt64
    public var staged: [StagedDescription]
    public var report: PlanReport

    package init(id: String, version: UInt64, staged: [StagedDescription], report: PlanReport) {
        (self.id, self.version, self.staged, self.report) = (id, version, staged, report)
    }
}

/// The answer of a change that was decided.
public struct DecidedDescription: Codable, Hashable, Sendable {
    /// The layout's version now.
    public var version: UInt64
    /// Members that the change needs and that do not answer, each with what to do; absent where there are none.
    public var warnings: [String]?

    package init(version: UInt64, warnings: [String]? = nil) { (self.version, self.warnings) = (version, warnings) }
}

/// Members that are gone for ever; none where all are there, and no voter has its vote.
public struct RecoveryDescription: Codable, Hashable, Sendable {
    public var lost: [String]
    /// What may be lost with them is accepted. Without it the answer says what that is.
    public var acceptLoss: Bool

    public init(lost: [String], acceptLoss: Bool) {
        self.lost = lost
        self.acceptLoss = acceptLoss
    }
}

/// A bucket type that is to be created, or whose properties are to be others.
public struct BucketTypeDescription: Codable, Hashable, Sendable {
    public var name: String
    public var type: String
    /// Absent: the cluster's replicas.
    public var n: Int?
    /// The type's property `ordered`: all, default or off.
    public var ordered: String?

    public init(name: String, type: String, n: Int? = nil) {
        self.name = name
        self.type = type
        self.n = n
    }
}

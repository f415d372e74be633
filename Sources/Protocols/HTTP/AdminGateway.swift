// What HTTP asks of the node beyond `NodeGateway`: its status, and the changes of the cluster under `/admin`.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// The node as an operator sees it. Any thread: HTTP calls it on its connections' event loops, and in tasks.
public protocol AdminGateway: NodeGateway {
    /// What is to become of members, and is not committed yet: the same list on every node.
    func stagedChanges() async -> [StagedChange]

    /// Adds to what is staged for that node. Durable on this node and sent to all peers before it returns.
    func stage(_ change: StagedChange) async -> Failure?

    /// Takes back what is staged for one node; nil: for all.
    func unstage(_ node: String?) async -> Failure?

    /// Proposes the next version of the layout; returns when it is decided, or why it is not.
    func propose(_ layout: Layout) async -> Failure?

    /// Goes on without members that are gone for ever, a majority of the voters among them: nobody decides it, and what only
    /// they knew is lost.
    func recover(without lost: [MemberNumber]) async -> Failure?

    /// Own keys whose records were found to be lost and have not come back, ascending.
    func lostRecords() async -> [ObjectKey]

    /// Puts what the other owners have of the key, or nothing, in the place of its lost record: what only that had is gone for ever.
    /// Fails unless every other owner answers; does nothing where the record is not lost.
    func writeOff(_ key: ObjectKey) async -> Failure?

    /// How many of this node's groups refuse ordered commands, because most of their owners had lost their state.
    func suspendedGroups() async -> Int

    /// Accepts that loss, so that those groups take commands again. Fails unless a majority of each group's owners answers.
    func resumeOrdering() async -> Failure?

    /// Changes what is named of how fast background work may go, until the next start; returns all that holds now.
    func setBackgroundRate(_ change: BackgroundRateDescription) async -> BackgroundRateDescription

    func status() async -> NodeStatus

    func measurements() async -> Measurements

    func requestReport() async -> RequestReport

    /// The next records of a group. The first page of hints also waits until this node has applied the ordered writes that it had
    /// accepted, so that its replica has them afterwards.
    func records(of source: RecordSource, in group: Group, from start: ByteBuffer) async throws(Failure) -> RecordPage

    /// What operators have set for buckets and bucket types.
    func propertyOverrides() async -> [PropertiesUpdate]

    /// What this node predicts of keys with `n` replicas; nil where it predicts nothing.
    func freshness(n: Int) async -> FreshnessReport?

    /// What this node's own replica holds of a key, and what it remembers of the key's merges.
    func replica(of key: ObjectKey) async -> ReplicaView

    /// What breaks and slows this node's links on purpose; nil where that is not allowed.
    var faults: (any FaultInjection)? { get }
}

/// One replica of a key, as it is: no quorum, no other replica.
public struct ReplicaView: Sendable {
    /// Empty where nothing is known of the key. A failure with the code `notOwner` where this node keeps no replica of it.
    public var object: Result<CausalObject, Failure>
    /// The newest first.
    public var merges: [Merge]

    public init(object: Result<CausalObject, Failure>, merges: [Merge] = []) {
        self.object = object
        self.merges = merges
    }

    /// A merge that the node remembers: see `MergeReport`.
    public struct Merge: Hashable, Sendable {
        public var ago: TimeSpan
        public var from: MemberNumber?
        public var event: Dot?
        public var arrived: [Dot]
        public var replaced: [Dot]
        public var discarded: [Dot]
        public var stayed: [Dot]

        public init(
            ago: TimeSpan, from: MemberNumber?, event: Dot?, arrived: [Dot] = [], replaced: [Dot] = [],
            discarded: [Dot] = [], stayed: [Dot] = []
        ) {
            self.ago = ago
            self.from = from
            self.event = event
            self.arrived = arrived
            self.replaced = replaced
            self.discarded = discarded
            self.stayed = stayed
        }
    }
}

/// The links of a node that was started with faults allowed.
public protocol FaultInjection: Sendable {
    func table() async -> FaultTable
    /// Does from now on what the table says, and nothing else. All members in it are known.
    func set(_ table: FaultTable) async
}

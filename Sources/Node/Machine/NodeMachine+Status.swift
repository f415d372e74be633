// What a node says of itself, read by the shell between inputs.

import CoterieCausality
import CoterieControl
import CoterieCoordinator
import CoterieMembership
import CoterieNodeBase
import CoteriePrimitives
import CoterieRepair
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A node as it is at one moment.
public struct MachineStatus: Equatable, Sendable {
    public var identity: ReplicaID
    public var epoch: Epoch
    public var service: Service
    public var requestsUnderWay: Int
    public var peers: [PeerStatus]
    public var membership: MembershipStatus
    /// By how much this node's wall clock leads those of most others (behind, where negative), where that is too much.
    public var clockAhead: TimeSpan?
    public var counters: Counters
    public var storage: StorageStatistics
    /// Parts fetched and parts in all, while the replica is rebuilt.
    public var rebuild: (done: Int, of: Int)?
    public var exchange: ExchangeStatus
    public var scrub: ScrubStatus
    public var reclaim: ReclaimStatus
    public var background: BackgroundStatus
    /// Hints that are kept here, by target, ascending.
    public var hints: [HintStatus] = []
    public var transition = TransitionStatus()
    /// How long `service` has been what it is.
    public var serviceFor: TimeSpan
    /// What does not come about, and why.
    public var waiting: [Waiting]
    public var diskTrouble: DiskTrouble?

    public static func == (a: Self, b: Self) -> Bool {
        a.identity == b.identity && a.epoch == b.epoch && a.service == b.service
            && a.requestsUnderWay == b.requestsUnderWay && a.peers == b.peers
            && a.membership == b.membership && a.clockAhead == b.clockAhead && a.counters == b.counters
            && a.storage == b.storage
            && a.exchange == b.exchange && a.scrub == b.scrub && a.reclaim == b.reclaim && a.hints == b.hints
            && a.background == b.background && a.transition == b.transition
            && a.serviceFor == b.serviceFor && a.waiting == b.waiting
            && a.rebuild?.done == b.rebuild?.done && a.rebuild?.of == b.rebuild?.of
    }
}

extension NodeMachine {
    /// O(groups × owners).
    public func status(at now: Instant) -> MachineStatus {
        let foreground = coordinator.foreground
        return MachineStatus(
            identity: replica.store.minter.identity, epoch: layout.epoch, service: service, requestsUnderWay: underWay,
            peers: control.peerStatus(at: now), membership: control.membershipStatus, clockAhead: view.clocks.ahead,
            counters: counters,
            storage: replica.store.statistics, rebuild: repair.rebuildProgress,
            exchange: repair.exchangeStatus(at: now),
            scrub: repair.scrubStatus(at: now), reclaim: repair.reclaimStatus(at: now),
            background: repair.backgroundStatus(at: now, reads: foreground.reads, writes: foreground.writes),
            hints: repair.hintStatus(at: now),
            transition: transitionStatus(at: now),
            serviceFor: replica.state.since.map { max(.zero, now - $0) } ?? .zero, waiting: waiting(at: now),
            diskTrouble: replica.disk.trouble)
    }

    private func waiting(at now: Instant) -> [Waiting] {
        let introduction = control.introductionObstacle.map {
            [Waiting("introduction", why: $0, since: replica.state.since, at: now)]
        }
        return (introduction ?? replica.state.waiting(at: now)) + replica.disk.waiting(at: now)
            + coordinator.waiting(at: now)
            + ordering.waiting(at: now) + repair.waiting(at: now) + control.waiting(at: now)
    }

    /// Traps if a structure of the node is broken. O(all that it knows).
    public func checkInvariants() {
        control.checkInvariants()
        replica.checkInvariants()
        repair.checkInvariants()
    }

    /// Whether ordered commands wait, a batch is unapplied, an acceptor is to be restored, or a group is suspended.
    public var hasOrderingWork: Bool { ordering.hasWork }

    /// Whether it has lost what it had accepted in some group, and takes no part in ordering that group yet.
    public var isRestoringAcceptors: Bool { replica.acceptors.isAnyLost }

    /// How many of its groups refuse ordered commands until an operator accepts a loss. O(groups).
    public var suspendedGroups: Int { replica.acceptors.suspended.count }

    // MARK: Control

    public var layout: Layout { view.layout }

    /// What this node takes for the time of day.
    public var clocks: WallClocks { view.clocks }

    /// Whether a majority confirms this node's clock, so that it can tell that a key has expired.
    public var isClockAgreed: Bool { view.isClockAgreed }

    /// The random id that all members of this cluster share; 0 until this node has learnt it.
    public var clusterID: UInt64 { control.clusterID }

    /// Whether the node would still take another placement of Redis' keys from a member that tells its layout.
    public var isPlacementUnconfirmed: Bool { control.isPlacementUnconfirmed }

    /// How the other members are seen, in order of their numbers.
    public var standings: [Standing] { control.standings }
    public var seesAllAlive: Bool { control.seesAllAlive }

    /// Whether this member remembers its votes, or has restored them.
    public var hasItsVotes: Bool { view.canVote }

    /// What waits to be planned and committed, in order of the nodes' names.
    public var stagedChanges: [StagedChange] { control.stagedChanges }

    /// What holds for a bucket or, with an empty bucket, for the type.
    public func effectiveProperties(bucket: ByteBuffer, of type: BucketType) -> BucketProperties {
        view.properties.effective(bucket: bucket, of: type)
    }

    /// Only what an operator has set.
    public func overriddenProperties(bucket: ByteBuffer) -> BucketProperties {
        view.properties[bucket]?.patch.values ?? BucketProperties()
    }

    /// Replaces the layout by an equal one, so that a thousand simulated nodes share its large tables.
    public func share(_ other: Layout) { control.share(other) }

    // MARK: Replica

    public var service: Service { replica.service }
    public var isServing: Bool { service == .serving }

    /// Whose store this is, if it is not this member's. Such a node must not be started.
    public var foreignStoreOwner: String? { StoreOwner(of: replica).foreignName }

    /// Own keys whose records this incarnation has found lost, and that have not come back. Ascending.
    public var lostRecords: [ObjectKey] { replica.store.lost.keys.filter { view.ownGroup(of: $0) != nil }.sorted() }

    /// Hints that are kept here for other nodes.
    public var hintsWaiting: Int { replica.hintCount }

    /// The events of a group that this replica has handled.
    public func clock(of group: Group) -> PartitionClock { replica.store.clocks.clock(of: group) }

    /// What is remembered of the merges of a key here, the newest first.
    public func rememberedMerges(of key: ObjectKey) -> [RememberedMerge] { replica.merger.rememberedMerges(of: key) }

    /// How many writes were minted here as an owner.
    public var ownWrites: UInt64 { replica.writer.ownWrites }

    // MARK: Coordinator and repair

    /// Requests that wait for their answer.
    public var underWay: Int { coordinator.underWay }

    /// Grows with each write that this node mints as an owner, or begins to rank. What a listener asks of the key later comes after it.
    public var acceptedWrites: UInt64 { ownWrites + coordinator.rankedWrites }

    /// How long the requests took that did not fail, by kind.
    public var latencies: Latencies { coordinator.latencies }
    public var slowLog: SlowLog { coordinator.slowLog }
    public var hotKeys: HotKeys { coordinator.hotKeys }

    /// How long other owners take to answer.
    public var messageTimes: MessageTimes { coordinator.messageTimes }

    /// The rate that was set, whatever the foreground leaves of it now.
    public var backgroundRate: BackgroundRate { repair.rate }

    /// What a proposer of the next version goes by. O(moves + dropped slots × members).
    public func transitionStatus(at now: Instant) -> TransitionStatus { repair.transitionStatus(at: now) }
}

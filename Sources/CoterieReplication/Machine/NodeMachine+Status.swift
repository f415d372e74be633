// What a node says of itself, read by the shell between inputs.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage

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
    /// Parts fetched and parts in all, while the replica is refilled.
    public var refill: (done: Int, of: Int)?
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
            && a.refill?.done == b.refill?.done && a.refill?.of == b.refill?.of
    }
}

/// How far the scrub has come.
public struct ScrubStatus: Equatable, Sendable {
    /// Complete walks over all that is stored, since the node's start.
    public var passes = 0
    /// Since the last one; nil before the first.
    public var sinceLastPass: TimeSpan?
    /// Groups walked in this pass, of `groups`.
    public var walked = 0
    public var groups = 0
    /// Keys that were found to differ and are not looked at yet.
    public var differing = 0
}

/// One peer, as seen from a node.
public struct PeerStatus: Equatable, Sendable {
    public var member: MemberNumber
    public var state: MemberStatus
    /// How long it has been in that state.
    public var since: TimeSpan
    /// Why; nil: it has been so since this node's start.
    public var cause: MemberChange.Cause?
    /// Of a suspect: whose probes of it failed, and when it is dead if it does not refute that.
    public var accusers: [MemberNumber] = []
    public var deadIn: TimeSpan?
    public var isConnected: Bool
    /// Its own counter of refutations, as far as it is known here.
    public var refutation: UInt64
    /// By how much its wall clock leads this node's, as far as it is known.
    public var clockAhead: TimeSpan?
}

/// The membership as a node lives it.
public struct MembershipStatus: Equatable, Sendable {
    public var counters: MembershipCounters
    /// So many times as long as usual it waits for answers, because it seems slow itself; 1 is healthy.
    public var healthMultiplier: Int
    /// The node's own refutation number.
    public var refutation: UInt64
    /// Claims that wait to be told to others.
    public var pendingNews: Int
}

extension NodeMachine {
    /// O(groups × owners).
    public func status(at now: Instant) -> MachineStatus {
        MachineStatus(
            identity: minter.identity, epoch: layout.epoch, service: service, requestsUnderWay: underWay,
            peers: standings.map { peerStatus($0, at: now) },
            membership: MembershipStatus(
                counters: membership.counters, healthMultiplier: membership.healthMultiplier,
                refutation: membership.refutation, pendingNews: membership.pendingNews),
            clockAhead: clocks.ahead, counters: counters, storage: engine.statistics,
            refill: refill.map { ($0.done, $0.total) },
            exchange: exchangeStatus(at: now),
            scrub: ScrubStatus(
                passes: scrub.passes, sinceLastPass: scrub.lastPass.map { now - $0 }, walked: scrub.walked,
                groups: scrub.groupCount, differing: scrub.differing.count),
            reclaim: reclaimStatus(at: now), background: backgroundStatus(at: now), hints: hintStatus(at: now),
            transition: transitionStatus(at: now),
            serviceFor: watch.serviceSince.map { max(.zero, now - $0) } ?? .zero, waiting: waiting(at: now),
            diskTrouble: diskTrouble)
    }

    /// How the other members are seen, in order of their numbers.
    public var standings: [Standing] { membership.standings.filter { $0.member != me } }

    private func peerStatus(_ standing: Standing, at now: Instant) -> PeerStatus {
        let suspicion = membership.suspicion(of: standing.member)
        return PeerStatus(
            member: standing.member, state: standing.status, since: max(.zero, now - standing.since),
            cause: standing.cause, accusers: suspicion?.accusers ?? [],
            deadIn: suspicion.map { max(.zero, $0.deadline - now) }, isConnected: standing.isConnected,
            refutation: standing.refutation, clockAhead: clocks.lead(of: standing.member))
    }

    /// Traps where a structure of the machine is broken. O(what it knows).
    public func checkInvariants() {
        knowledge.checkInvariants()
        membership.checkInvariants()
        hints.checkInvariants(engine)
        checkTransition()
        if isStopping { return }  // It has said goodbye, and looks at nobody any more.
        for standing in standings {
            precondition(
                peers[standing.member]?.status == standing.status,
                "\(standing.member) is \(standing.status), and requests see \(String(describing: peers[standing.member]))"
            )
            precondition(
                peers[standing.member]?.isConnected == standing.isConnected,
                "the membership and the requests differ on whether \(standing.member) is connected")
        }
    }

    /// Whatever is stored belongs to a slot that this node has or gets, or is on its way out.
    private func checkTransition() {
        guard !hasStopped, service != .starting else { return }
        for group in engine.groups where group.n > 0 {
            let isKept =
                layout.isOwner(me, of: group) || takesOver(group) || transition.leftovers.contains(group.partition)
            precondition(isKept, "\(me) holds \(group) under \(layout.epoch), in which it has no part in it")
        }
        for (partition, takeover) in transition.takeovers {
            precondition(
                layout.handover(in: partition) == takeover.move, "\(me) takes over \(takeover.move) in \(layout.epoch)")
            precondition(!takeover.isDone || takeover.isAdopted, "\(takeover.move) is done and not adopted")
            precondition(
                !takeover.isCleared || !transition.leftovers.contains(partition),
                "\(me) would remove what it has taken over of \(partition)")
        }
    }

    /// Whether this node sees every other member alive.
    public var seesAllAlive: Bool { !someAreDoubtful }

    /// The events of a group that this replica has handled.
    public func clock(of group: Group) -> PartitionClock { knowledge.clock(of: group) }

    /// Hints that are kept here for others.
    public var hintsWaiting: Int { hints.count }

    /// Whether this replica answers for what it owns.
    public var isServing: Bool { service == .serving }
}

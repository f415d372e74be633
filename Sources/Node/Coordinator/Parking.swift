// A broken connection is soon back, and a node that has just started is not yet connected to all members. So a request waits a moment
// for what it lacks before it goes on without: for owners that are not given up, and for the members' word on the time.
//
// What must hold: no request is refused for having waited, and a write that fallbacks can acknowledge does not wait for a quorum.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieWire

/// The requests that wait for peers.
final class Parking: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let requests: RequestTable
    private let peers: Peers
    private var parked: [UInt64] = []

    init(_ view: ClusterView, _ replica: Replica, _ requests: RequestTable, _ peers: Peers) {
        self.view = view
        self.replica = replica
        self.requests = requests
        self.peers = peers
    }

    /// Lets the request wait if that may help. False if it is to go on now.
    func park(_ coordination: Coordination, _ now: Now) -> Bool {
        guard
            let until = waitForQuorum(coordination, now) ?? waitAfterStart(coordination, now)
                ?? waitForClock(coordination, now)
        else { return false }
        if coordination.parkedUntil != until { requests.wake(coordination, at: until) }
        coordination.parkedUntil = until
        coordination.phase = .parked
        parked.append(coordination.id)
        return true
    }

    /// The parked requests, in the order of their arrival.
    func takeAll() -> [UInt64] { exchange(&parked, with: []) }

    private func canAnswer(_ owner: MemberNumber) -> Bool {
        owner == me ? replica.service == .serving : view.isReachable(owner)
    }

    private func waitForQuorum(_ coordination: Coordination, _ now: Now) -> Instant? {
        // A forwarded write needs one owner from here.
        let needsOne = coordination.isForOneOwner && !peers.servesAsOwner(coordination)
        func suffice(_ fits: (MemberNumber) -> Bool) -> Bool {
            needsOne ? coordination.owners(where: fits) > 0 : coordination.ownersSuffice(where: fits)
        }
        guard !suffice({ canAnswer($0) }), !fallbacksCanHelp(coordination),
            suffice({ canAnswer($0) || view.mayComeBack($0) })
        else { return nil }
        let until = coordination.parkedUntil ?? min(coordination.deadline, now.monotonic + settings.reconnectGrace)
        return now.monotonic < until ? until : nil
    }

    private func fallbacksCanHelp(_ coordination: Coordination) -> Bool {
        coordination.isWrite && !coordination.plan.options.isOrdered && !coordination.request.operation.needsRead
            && peers.outOfReach(coordination) == nil
            && (peers.servesAsOwner(coordination) || peers.mayWriteAsFallback(coordination))
    }

    /// See `StartUpGrace`.
    private func waitAfterStart(_ coordination: Coordination, _ now: Now) -> Instant? {
        guard let end = view.startUpGrace?.until, coordination.isWrite,
            coordination.owners(where: { view.isAwaitedAfterStart($0, now) }) > 0
        else { return nil }
        let until = min(end, requests.endOfCourtesy(coordination, from: coordination.started))
        return now.monotonic < until ? until : nil
    }

    /// Members tell their time as soon as they connect, so a node that starts in a healthy cluster refuses nothing for its clock.
    private func waitForClock(_ coordination: Coordination, _ now: Now) -> Instant? {
        guard
            peers.lacksClock(for: coordination.rule) || !view.isClockAgreed && view.ttl(of: coordination.request) != nil
        else { return nil }
        let isStarting = view.clocks.age(at: now.monotonic) < settings.reconnectGrace * 2
        let isExpected = view.otherMembers.contains {
            view.clocks.lead(of: $0) == nil && (view.isReachable($0) || isStarting && view.mayComeBack($0))
        }
        let until =
            coordination.started
            + min(
                settings.reconnectGrace,
                TimeSpan(nanoseconds: (coordination.deadline - coordination.started).nanoseconds / 2))
        return isExpected && now.monotonic < until ? until : nil
    }

    /// The requests that wait for owners, by owner.
    func waiting(at now: Instant) -> [Waiting] {
        var counts: [MemberNumber: (count: Int, since: Instant)] = [:]
        for id in parked {
            guard let coordination = requests[id], case .parked = coordination.phase else { continue }
            for owner in coordination.plan.owners where !canAnswer(owner) {
                let known = counts[owner] ?? (0, coordination.started)
                counts[owner] = (known.count + 1, min(known.since, coordination.started))
            }
        }
        return counts.sorted { $0.key < $1.key }.map { owner, known in
            let why = owner == me ? "this node does not serve: \(replica.service)" : view.obstacle(owner)
            return Waiting(
                "\(known.count) requests", why: why ?? "it cannot be reached", since: known.since, at: now,
                member: owner)
        }
    }
}

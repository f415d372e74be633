// A connection that breaks is soon there again, and a node that has just started is not yet connected to all: a request
// for which too few owners are connected waits a moment for those that are not given up, before it is refused. Not so a
// write for which fallbacks can stand in.

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Lets the request wait where that may help; false where it is to go on now.
    func park(_ coordination: Coordination, _ slot: UInt64, _ now: Now) -> Bool {
        let wait = waitForQuorum(coordination, now) ?? waitAfterStart(coordination, now)
        guard let until = wait ?? waitForClock(coordination, now) else { return false }
        if coordination.parkedUntil != until { deadlines.insert(slot, at: until) }
        coordination.parkedUntil = until
        coordination.phase = .parked
        requests.put(coordination, at: slot)
        parked.append(slot)
        return true
    }

    /// Until when; nil: not at all.
    private func waitForQuorum(_ coordination: Coordination, _ now: Now) -> Instant? {
        let needed = ownersNeeded(coordination)
        guard coordination.owners(where: { canAnswer($0) }) < needed, !fallbacksCanHelp(coordination),
            coordination.owners(where: { canAnswer($0) || mayComeBack($0) }) >= needed
        else { return nil }
        let until = coordination.parkedUntil ?? min(coordination.deadline, now.monotonic + settings.reconnectGrace)
        return now.monotonic < until ? until : nil
    }

    /// A member is connected, or seen otherwise: what waited is looked at again, in the order in which it came.
    func unpark(_ now: Now, _ effects: inout Effects) {
        guard !parked.isEmpty else { return }
        let slots = parked
        parked = []
        for slot in slots {
            guard let coordination = requests.take(slot) else { continue }
            // One whose time is up is not begun: its deadline ends it.
            guard case .parked = coordination.phase, coordination.deadline > now.monotonic else {
                requests.put(coordination, at: slot)
                continue
            }
            dispatch(coordination, slot, now, &effects)
        }
    }

    /// How many owners this request needs to reach from here: one, where another node counts for it.
    private func ownersNeeded(_ coordination: Coordination) -> Int {
        let isForwarded = coordination.request.operation.isWrite && !servesAsOwner(coordination)
        return isForwarded ? 1 : coordination.plan.options.asked.most
    }

    @inline(__always)
    func servesAsOwner(_ coordination: Coordination) -> Bool {
        service == .serving && coordination.plan.owners.contains(me)
    }

    private func canAnswer(_ owner: MemberNumber) -> Bool { owner == me ? service == .serving : isReachable(owner) }

    func mayComeBack(_ owner: MemberNumber) -> Bool {
        guard let peer = peers[owner] else { return false }
        return !peer.isConnected && !peer.isDead
    }

    /// Requests that wait for owners, by owner, in the words of the status.
    func requestsWaiting(at now: Instant) -> [Waiting] {
        var counts: [MemberNumber: (count: Int, since: Instant)] = [:]
        for slot in parked {
            guard let coordination = requests[slot], case .parked = coordination.phase else { continue }
            for owner in coordination.plan.owners where !canAnswer(owner) {
                let known = counts[owner] ?? (0, coordination.started)
                counts[owner] = (known.count + 1, min(known.since, coordination.started))
            }
        }
        return counts.keys.sorted().compactMap { owner in
            guard let (count, since) = counts[owner] else { return nil }
            let why = owner == me ? "this node does not serve: \(service)" : obstacle(owner, at: now)
            return Waiting(
                what: "\(count) requests", why: why ?? "it cannot be reached", span: max(.zero, now - since),
                member: owner)
        }
    }
}

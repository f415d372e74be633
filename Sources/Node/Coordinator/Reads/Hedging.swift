// A read asks as many owners as it needs. The others are asked only if those disagree, fail or are late (hedged requests: Dean and
// Barroso, "The Tail at Scale", 2013).
//
// What must hold:
//   - An answer rests on the same quorum as if all owners had been asked, and a difference that is seen is repaired at all owners.
//   - A read that the owners of its coordinator's zone can answer asks no other zone, unless those owners differ, fail or are late.
//   - A late owner costs the reads of one short time, not every read.
//   - No read's time runs out while an owner is left out. So the budget puts hedges off, and forbids none. Only a node that is
//     behind itself does without them, because more questions would keep an overload up.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieWire

/// Chooses the owners that reads leave out, and says when those are asked after all.
final class Hedging: NodePart {
    /// For how long reads do without an owner that was late, if they can.
    static let avoidance = TimeSpan.seconds(1)
    /// A read for which the budget has no hedge waits on, this many times as long.
    private static let delayBeyondBudget: Int64 = 3
    /// Each read earns a share of a hedge, so that hedges add little load when all owners are slow.
    private static let readsPerHedge = 20
    private static let mostSaved = 100 * readsPerHedge

    let view: ClusterView
    private let replica: Replica
    private let requests: RequestTable
    private let peers: Peers
    /// Reads that have left owners out, by when they ask them. Some are answered.
    private var waiting = DeadlineQueue()
    private var saved = Hedging.mostSaved
    private var turn: UInt = 0

    init(_ view: ClusterView, _ replica: Replica, _ requests: RequestTable, _ peers: Peers) {
        self.view = view
        self.replica = replica
        self.requests = requests
        self.peers = peers
    }

    /// Leaves out the owners that a read can do without, and has the read looked at when the others are late.
    func leaveOut(_ machine: ReadMachine, _ coordination: Coordination, _ now: Now) {
        guard settings.hedgeAfter > .zero, !replica.disk.readsAreStalled,
            let due = whenToHedge(after: usualWait, before: coordination.deadline, now)
        else { return }
        let far = view.prefersZone ? view.zones.places(of: machine.owners, farFrom: me) : 0
        if far != 0, zoneSuffices(machine, without: far, now) {
            machine.staysInZone = true
            for place in machine.owners.indices where far & 1 << place != 0 && view.isReachable(machine.owners[place]) {
                machine.leaveOut(place)
            }
            leaveOutSpare(machine, among: ~far, far: 0, now)
        } else if coordination.plan.options.uncounted == 0 {
            leaveOutSpare(machine, among: .max, far: far, now)
        }
        guard machine.hasLeftOut else { return }
        saved = min(saved + 1, Self.mostSaved)
        waiting.insert(coordination.id, at: due)
    }

    /// Whether the owners of this node's zone can answer the read. One that was late still counts, because the link costs more.
    private func zoneSuffices(_ machine: ReadMachine, without far: UInt32, _ now: Now) -> Bool {
        machine.owners.indices.count {
            far & 1 << $0 == 0 && machine.mayCount($0)
                && (machine.owners[$0] == me || view.isResponsive(machine.owners[$0], now))
        } >= machine.quorum.asked.most
    }

    /// Leaves out first late owners, then those of other zones, then those that are not asked in this tick anyway, then others in
    /// turn. A read compares two replicas if it can, so that it finds what is stale.
    /// - Parameters:
    ///   - places: one bit for each owner that the read would ask.
    ///   - far: the same for the owners in other zones.
    private func leaveOutSpare(_ machine: ReadMachine, among places: UInt32, far: UInt32, _ now: Now) {
        let owners = machine.owners
        var (others, late, left) = (0 as UInt32, 0 as UInt32, -max(machine.quorum.asked.most, 2))
        for place in owners.indices where places & .bit(place) != 0 {
            left += 1
            guard owners[place] != me else { continue }
            guard view.isWell(owners[place]) else { return }
            others |= .bit(place)
            if peers.isLate(owners[place], now) { late |= .bit(place) }
        }
        guard left > 0, machine.canLeaveOut else { return }
        if late != 0 { leaveOut(late: late, machine, &left, now) }
        if !peers.outbox.hasReads { turn &+= 1 }
        if far != 0 { leaveOutInTurn(machine, owners, among: far & others, &left) }
        leaveOutInTurn(machine, owners, among: others, &left)
    }

    /// The latest first.
    @inline(never)
    private func leaveOut(late: UInt32, _ machine: ReadMachine, _ left: inout Int, _ now: Now) {
        let owners = machine.owners
        let places = owners.indices.filter { late & .bit($0) != 0 }
            .sorted { peers.promptness(of: owners[$0], now) > peers.promptness(of: owners[$1], now) }
        for place in places where left > 0 && machine.leaveOut(place) { left -= 1 }
    }

    /// Goes round twice, and the first time passes over the owners that are asked anyway.
    @inline(__always)
    private func leaveOutInTurn(
        _ machine: ReadMachine, _ owners: [MemberNumber], among places: UInt32, _ left: inout Int
    ) {
        var place = Int(turn % UInt(owners.count))
        for step in 0 ..< 2 * owners.count {
            guard left > 0 else { return }
            if places & .bit(place) != 0, step >= owners.count || !peers.outbox.isAsked(owners[place]),
                machine.leaveOut(place)
            {
                left -= 1
            }
            place = place + 1 == owners.count ? 0 : place + 1
        }
    }

    /// Three times what most reads took of late is long.
    private var usualWait: TimeSpan {
        max(settings.hedgeAfter, TimeSpan.microseconds(Int64(requests.foreground.reads.latency ?? 0)) * 3)
    }

    /// So much later, or sooner if the other owners would have less time than the first ones. Nil if there is no time to wait.
    private func whenToHedge(after wait: TimeSpan, before deadline: Instant, _ now: Now) -> Instant? {
        let timeLeft = deadline - now.monotonic
        // Timers are coarse.
        guard timeLeft > settings.hintInterval * 2 else { return nil }
        return now.monotonic + min(wait, TimeSpan(nanoseconds: (timeLeft - settings.hintInterval).nanoseconds / 2))
    }

    /// When to look at the latest. Every tick is an occasion to look: a timer for each read would wake the node for answered ones.
    var due: Instant? { waiting.earliest.map(requests.coarse) }

    /// The next read that has waited too long, and is to ask the owners that it left out.
    func nextLate(_ now: Now) -> Coordination? {
        while let id = waiting.popDue(at: now.monotonic, isLive: { requests.contains($0) }) {
            guard let coordination = requests[id], case .reading = coordination.phase, coordination.read.hasLeftOut,
                !coordination.read.isDecided
            else { continue }
            if hedges(coordination.read, coordination, now) { return coordination }
        }
        return nil
    }

    private func hedges(_ machine: ReadMachine, _ coordination: Coordination, _ now: Now) -> Bool {
        let later = whenToHedge(after: usualWait * Self.delayBeyondBudget, before: coordination.deadline, now)
        // No owner is late for a wait that this node has caused.
        if requests.lateness.explains(waitSince: coordination.started, at: now.monotonic), !omits(.shedding) {
            if let later { waiting.insert(coordination.id, at: later) }
            if later != nil || requests.lateness.isBehind { return false }
        }
        for owner in machine.owners where machine.isWaiting(for: owner) { peers.noteLate(owner, now) }
        if !machine.isHedgePutOff {
            if saved >= Self.readsPerHedge {
                saved -= Self.readsPerHedge
            } else if let later {
                machine.isHedgePutOff = true
                waiting.insert(coordination.id, at: later)
                return false
            }
        }
        counters.hedgedReads += 1
        return true
    }
}

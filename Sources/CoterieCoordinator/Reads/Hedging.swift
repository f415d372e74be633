// A read asks as many owners as it needs. The others are asked only if those disagree, fail or are late (hedged requests: Dean and
// Barroso, "The Tail at Scale", 2013).
//
// What must hold:
//   - An answer rests on the same quorum as if all owners had been asked, and a difference that is seen is repaired at all owners.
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

    /// Leaves out the owners that a read can do without: first late ones, then those that are not asked in this tick anyway, then
    /// others in turn. Each read compares two replicas at least, so that it finds what is stale.
    func leaveOut(_ machine: ReadMachine, _ coordination: Coordination, _ now: Now) {
        let asked = coordination.plan.options.asked
        var left = asked.n - max(asked.quorum, asked.primary, asked.nodeConfirms, 2)
        guard settings.hedgeAfter > .zero, left > 0, machine.canLeaveOut, !replica.disk.readsAreStalled,
            let due = whenToHedge(after: usualWait, before: coordination.deadline, now)
        else { return }
        let owners = machine.owners
        var someAreLate = false
        for place in owners.indices where owners[place] != me {
            guard view.isWell(owners[place]) else { return }
            if peers.promptness(of: owners[place], now) != .prompt { someAreLate = true }
        }
        if someAreLate {
            let late = owners.filter { peers.promptness(of: $0, now) != .prompt }.sorted {
                peers.promptness(of: $0, now) > peers.promptness(of: $1, now)
            }
            for owner in late where left > 0 && machine.leaveOut(owner) { left -= 1 }
        }
        saved = min(saved + 1, Self.mostSaved)
        if !peers.outbox.hasReads { turn &+= 1 }
        for sparesAsked in [true, false] {
            for step in owners.indices where left > 0 {
                let owner = owners[(Int(turn % UInt(owners.count)) + step) % owners.count]
                if owner != me, !sparesAsked || !peers.outbox.isAsked(owner), machine.leaveOut(owner) { left -= 1 }
            }
        }
        waiting.insert(coordination.id, at: due)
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
    func nextLate(_ now: Now) -> (Coordination, ReadMachine)? {
        while let id = waiting.popDue(at: now.monotonic, isLive: { requests.contains($0) }) {
            guard let coordination = requests[id], case .reading(let machine, _) = coordination.phase,
                machine.leftOut > 0, !machine.isDecided
            else { continue }
            if hedges(machine, coordination, now) { return (coordination, machine) }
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

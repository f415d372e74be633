// A read asks as many owners as it needs. The others are asked only where that does not do: those that were asked disagree,
// fail, or are late (hedged requests: Dean and Barroso, "The Tail at Scale", 2013; Cassandra's speculative retry).
//
// What must hold: an answer rests on the same quorum as if all had been asked; a difference that is seen is repaired at all
// owners; whoever is late costs the reads of one short time, not every read; and no read's time runs out while an owner is left out,
// so the budget puts hedges off and forbids none. Only a node that is behind itself does without them: more questions would keep an
// overload up.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Whom reads leave out, and how many hedges may be made at once: each read earns a share of one, so that they add little where
/// all are slow.
struct Hedging {
    /// So long reads do without an owner that was late, if they can.
    static let patience = TimeSpan.seconds(1)
    /// A read for which the budget has no hedge waits on, so many times as long.
    static let delayBeyondBudget: Int64 = 3
    private static let readsPerHedge = 20
    private static let most = 100 * readsPerHedge

    /// Reads that have left owners out, and when they ask them; some are answered.
    var waiting = DeadlineQueue()
    private var saved = Self.most
    private var reads: UInt = 0

    /// Another read leaves owners out.
    mutating func earn() { if saved < Self.most { saved += 1 } }

    /// With which of them the next one begins.
    mutating func next(of owners: Int) -> Int {
        reads &+= 1
        return Int(reads % UInt(owners))
    }

    /// Takes one hedge, if there is one.
    mutating func spend() -> Bool {
        guard saved >= Self.readsPerHedge else { return false }
        saved -= Self.readsPerHedge
        return true
    }
}

extension NodeMachine {
    /// Leaves out the owners that a read can do without, if all is well: first those that are late, then others in turn. Two
    /// replicas are compared in each read, so that it finds what is stale.
    func leaveOut(_ machine: ReadMachine, _ coordination: Coordination, _ slot: UInt64, _ now: Now) {
        let asked = coordination.plan.options.asked
        let needed = max(asked.quorum, asked.primary, asked.nodeConfirms, 2)
        guard settings.hedgeAfter > .zero, needed < asked.n, machine.canLeaveOut, !disk.reads.isStalled,
            let due = whenToHedge(after: longForRead, before: coordination.deadline, now)
        else { return }
        var someAreLate = false
        for owner in machine.owners where owner != me {
            guard let peer = peers[owner], peer.isConnected, peer.isAlive else { return }
            if peer.promptness(at: now.monotonic) != .prompt { someAreLate = true }
        }
        var left = asked.n - needed
        if someAreLate {
            for owner in late(among: machine.owners, now) where left > 0 && machine.leaveOut(owner) { left -= 1 }
        }
        hedging.earn()
        let first = hedging.next(of: machine.owners.count)
        for index in machine.owners.indices where left > 0 {
            let owner = machine.owners[(first + index) % machine.owners.count]
            if owner != me, machine.leaveOut(owner) { left -= 1 }
        }
        hedging.waiting.insert(slot, at: due)
    }

    /// Whether so much time is enough to wait for one owner and then for another, though timers are coarse.
    func allowsHedge(_ timeLeft: TimeSpan) -> Bool { timeLeft > settings.hintInterval * 2 }

    /// So much later, or sooner where the others would have less time than those that were asked first; nil: there is no time to wait.
    func whenToHedge(after wait: TimeSpan, before deadline: Instant, _ now: Now) -> Instant? {
        let timeLeft = deadline - now.monotonic
        guard allowsHedge(timeLeft) else { return nil }
        return now.monotonic + min(wait, TimeSpan(nanoseconds: (timeLeft - settings.hintInterval).nanoseconds / 2))
    }

    /// Three times what most reads took of late is long.
    var longForRead: TimeSpan {
        max(settings.hedgeAfter, TimeSpan.microseconds(Int64(background.foreground.reads.latency ?? 0)) * 3)
    }

    /// Whether this node is so far behind that a wait tells nothing of who was asked: then it sheds the work of asking others.
    func isOwnDelay(since asked: Instant, _ now: Now) -> Bool {
        lateness.explains(waitSince: asked, at: now.monotonic) && !settings.omitted.contains(.shedding)
    }

    /// The worst first.
    private func late(among owners: [MemberNumber], _ now: Now) -> [MemberNumber] {
        func promptness(_ owner: MemberNumber) -> Peer.Promptness {
            peers[owner]?.promptness(at: now.monotonic) ?? .prompt
        }
        return owners.filter { promptness($0) != .prompt }.sorted { promptness($0) > promptness($1) }
    }

    /// Reads that have waited too long ask the others too. Whatever happens at a node is an occasion to look: a timer of their own
    /// would wake it for reads that are long answered.
    func hedgeLateReads(_ now: Now, _ effects: inout Effects) {
        hedgeLateQuestions(now)
        while let slot = hedging.waiting.popDue(at: now.monotonic, isLive: { requests.contains($0) }) {
            if let coordination = requests[slot] { hedge(coordination, slot, now, &effects) }
        }
    }

    /// When to look at the latest, if nothing else happens.
    var lateReadsDue: Instant? {
        guard let question = confirmations.late.earliest else { return hedging.waiting.earliest.map(coarse) }
        return coarse(min(question, hedging.waiting.earliest ?? question))
    }

    /// Asks the owners that were left out.
    func askLeftOut(
        _ machine: ReadMachine, _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        for owner in machine.askLeftOut() { fetch(from: owner, machine, coordination, slot, now, &effects) }
    }

    /// A read has waited longer than most: asks the others too; beyond the budget, after one more wait. Nobody is late for
    /// a wait that this node has caused.
    private func hedge(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        guard case .reading(let machine, _) = coordination.phase, machine.leftOut > 0, !machine.isDecided else {
            return
        }
        let later = whenToHedge(after: longForRead * Hedging.delayBeyondBudget, before: coordination.deadline, now)
        if isOwnDelay(since: coordination.started, now) {
            if let later { return hedging.waiting.insert(slot, at: later) }
            if lateness.isBehind { return }
        }
        for owner in machine.owners where machine.isWaiting(for: owner) {
            peers[owner]?.lateUntil = now.monotonic + Hedging.patience
            owesAnswer(owner, now)
        }
        if !machine.isHedgePutOff, !hedging.spend(), let later {
            machine.isHedgePutOff = true
            return hedging.waiting.insert(slot, at: later)
        }
        counters.hedgedReads += 1
        askLeftOut(machine, coordination, slot, now, &effects)
    }
}

// Fallbacks that stand in for owners (sloppy quorums; DeCandia et al., "Dynamo", 2007, section 4.6): who may, who can, and
// how they are asked.
//
// What must hold: a fallback counts only towards r, w and node_confirms, and only where the request allows it; it counts
// for a write behind a barrier over its hint, and for a read only with what it keeps. One fallback stands in for one owner.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Those that may stand in for the group's owners, in ring order; none where only owners count. O(1).
    @inline(__always)
    func fallbacks(for group: Group, _ options: ResolvedOptions) -> [MemberNumber] {
        guard options.sloppy else { return [] }
        let fallbacks = layout.preferenceList(for: group).fallbacks
        // Who takes a slot over has a part in it already.
        guard let move = layout.handover(in: group) else { return fallbacks }
        return fallbacks.filter { $0 != move.to }
    }

    /// Why a write cannot be acknowledged with what can be reached now; nil where it may be. Success never rests on this
    /// look at the connections; failing before anything is applied may.
    func outOfReach(_ coordination: Coordination) -> Failure? {
        let asked = coordination.plan.options.asked
        var owners = coordination.owners { $0 == me || isReachable($0) }
        if let underWay = coordination.plan.underWay, underWay.successor != me, !isReachable(underWay.successor) {
            let owner = coordination.plan.owners[underWay.place]
            if owner == me || isReachable(owner) { owners -= 1 }
        }
        if owners >= asked.most { return nil }
        let plan = coordination.plan
        let standIns = standInsInReach(plan)
        let stores = owners + standIns
        let isEnough =
            stores >= max(asked.quorum, asked.nodeConfirms) && owners >= asked.primary
            && (plan.options.durableOwnersOnly ? owners : stores) >= asked.durable
        if isEnough { return nil }
        let text = WriteQuorum(asked: asked, durableOwnersOnly: plan.options.durableOwnersOnly).shortfall
        let fallbacks = standIns > 0 ? " and \(standIns) fallbacks for others" : ""
        return Failure(
            .insufficientReplicas, "\(text) (\(owners) of \(asked.n) owners\(fallbacks) reachable, nothing written)")
    }

    /// How many fallbacks could stand in for owners that cannot be reached. One that is about to go keeps no hints.
    private func standInsInReach(_ plan: RequestPlan) -> Int {
        let missing = plan.owners.count { $0 != me && !isReachable($0) }
        let departed = layout.departed
        let inReach = fallbacks(for: plan.group, plan.options).count {
            !departed.contains($0) && ($0 == me ? service == .serving : isWell($0))
        }
        return min(missing, inReach)
    }

    /// Whether a request that reaches too few owners goes on at once: a write that can be acknowledged all the same.
    func fallbacksCanHelp(_ coordination: Coordination) -> Bool {
        let operation = coordination.request.operation
        return operation.isWrite && !operation.needsRead && outOfReach(coordination) == nil
    }

    // MARK: Writes

    /// Has the next fallback keep the write for an owner.
    func standIn(
        for owner: MemberNumber, _ machine: WriteMachine, _ coordination: Coordination, _ slot: UInt64,
        _ effects: inout Effects
    ) {
        guard let member = machine.standIn(for: owner, where: { $0 != me && isWell($0) }) else { return }
        let plan = coordination.plan
        let store = Store(
            exchange: slot, epoch: layout.epoch, round: machine.round, group: plan.group,
            key: coordination.key, object: machine.object.encoded(), event: nil,
            durable: plan.options.asked.durable > 0, hintFor: owner)
        effects.append(.send(.store(store), to: member))
    }

    /// When to look whether owners are silent; nil where nobody may stand in for them. Many requests share an instant, so
    /// that those that are long answered by then cost one timer together.
    func whenToLook(_ coordination: Coordination, from start: Instant? = nil) -> Instant? {
        guard !fallbacks(for: coordination.plan.group, coordination.plan.options).isEmpty else { return nil }
        let instant = coarse((start ?? coordination.started) + settings.hintAfter)
        return instant < coordination.deadline ? instant : nil
    }

    /// A share of the request's time is over: fallbacks stand in for owners that are silent.
    func lookForSilent(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        switch coordination.phase {
        case .writing(let machine):
            for owner in machine.uncovered where owner != me {
                standIn(for: owner, machine, coordination, slot, &effects)
            }
            coordination.phase = .writing(machine)
        case .reading(let machine, let then) where !machine.isDecided:
            if machine.leftOut > 0 { askLeftOut(machine, coordination, slot, now, &effects) }
            let silent = coordination.plan.owners.count { machine.isWaiting(for: $0) }
            // This node's own hints were looked at when the read began.
            for _ in 0 ..< silent { askNextFallback(coordination, machine, slot, now, &effects) }
            coordination.phase = .reading(machine, then)
        default: break
        }
        requests.put(coordination, at: slot)
    }

    // MARK: Reads

    /// Whether this node is a fallback that may have hints of the request's partition, and may answer with them.
    func mayKeepHints(_ plan: RequestPlan, _ options: ResolvedOptions) -> Bool {
        options.sloppy && !hints.isEmpty && !disk.isBacklogged && !plan.owners.contains(me)
            && hintTargets(of: plan.group).contains { hints.has($0, in: plan.group.partition) }
    }

    /// Asks fallbacks for so many owners that cannot be reached, this node among them where it is one.
    func askFallbacks(
        _ count: Int, _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        for _ in 0 ..< count { askNextFallback(coordination, machine, slot, now, &effects) }
    }

    /// Asks every fallback that was not asked. Returns whether this node is to look at its own hints.
    func widen(
        _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) -> Bool {
        while askNextFallback(coordination, machine, slot, now, &effects) {}
        guard !machine.hasAskedItself, mayKeepHints(coordination.plan, coordination.plan.options) else { return false }
        machine.askItself(me)
        return true
    }

    /// This node's part in a read that it carries as a fallback.
    func lookAtOwnHints(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        let group = coordination.plan.group
        collect(
            HintCollection(
                reader: .read(slot), group: group, key: coordination.key, left: hintTargets(of: group)[...]),
            now, &effects)
    }

    @discardableResult
    private func askNextFallback(
        _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) -> Bool {
        let plan = coordination.plan
        guard let member = machine.nextFallback(where: { $0 != me && isWell($0) }) else { return false }
        var fetch = Fetch(
            exchange: slot, epoch: layout.epoch, group: plan.group, key: coordination.key, digest: nil,
            hints: true, timeLeft: coordination.deadline - now.monotonic)
        fetch.projection = machine.projection
        effects.append(.send(.fetch(fetch), to: member))
        return true
    }
}

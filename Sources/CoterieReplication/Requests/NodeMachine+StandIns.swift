// Fallbacks that stand in for owners (sloppy quorums; DeCandia et al., "Dynamo", 2007, section 4.6): who may, who can, and
// how they are asked.
//
// What must hold: a fallback counts only towards r, w and node_confirms, and only where the request allows it; it counts
// for a write behind a barrier over its hint, and for a read only with what it keeps. One fallback stands in for one owner. A read asks none
// while owners will do: a hint beside its owner who comes back, or beside another hint, would make a quorum that lacks the last writes.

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
        guard operation.isWrite, !operation.needsRead, outOfReach(coordination) == nil else { return false }
        return servesAsOwner(coordination) || mayStandIn(coordination)
    }

    /// Whether enough owners are there for a write, and there is time to ask fallbacks should those be silent.
    func ownersWillDo(_ coordination: Coordination, _ now: Now) -> Bool {
        coordination.lookAt != nil && diskTakesMore && !disk.reads.isStalled
            && coordination.owners { $0 == me || isResponsive($0, now) } >= coordination.plan.options.asked.most
    }

    // MARK: Writes

    /// Has the next fallback keep the write for an owner.
    func standIn(
        for owner: MemberNumber, _ machine: WriteMachine, _ coordination: Coordination, _ slot: UInt64,
        _ now: Now, _ effects: inout Effects
    ) {
        guard let member = machine.standIn(for: owner, where: { $0 != me && isWell($0) }) else { return }
        let plan = coordination.plan
        let store = Store(
            exchange: slot, epoch: layout.epoch, round: machine.round, group: plan.group,
            key: coordination.key, object: machine.object.encoded(), event: nil,
            durable: plan.options.asked.durable > 0, hintFor: owner)
        send(hint: store, to: member, now, &effects)
    }

    /// The other owners have not done after all.
    func sendPutOffHints(
        _ machine: WriteMachine, _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        for owner in machine.takePutOff() { standIn(for: owner, machine, coordination, slot, now, &effects) }
    }

    /// When to look whether owners are silent; nil where nobody may stand in for them. Many requests share an instant, so
    /// that those that are long answered by then cost one timer together.
    func whenToLook(_ coordination: Coordination, from start: Instant? = nil) -> Instant? {
        guard !fallbacks(for: coordination.plan.group, coordination.plan.options).isEmpty else { return nil }
        return whenToLook(from: start ?? coordination.started, before: coordination.deadline)
    }

    /// The same where somebody may.
    func whenToLook(from start: Instant, before deadline: Instant) -> Instant? {
        let instant = coarse(start + settings.hintAfter)
        return instant < deadline ? instant : nil
    }

    /// A share of the request's time is over: fallbacks stand in for owners that are silent.
    func lookForSilent(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        var looksAtOwnHints = false
        switch coordination.phase {
        case .writing(let machine):
            // Later requests shall not rely on those who are silent (`ownersWillDo`).
            if machine.hasPutOffHints { for owner in machine.uncovered { owesAnswer(owner, now) } }
            sendPutOffHints(machine, coordination, slot, now, &effects)
            for owner in machine.uncovered where owner != me {
                standIn(for: owner, machine, coordination, slot, now, &effects)
            }
            coordination.phase = .writing(machine)
        case .reading(let machine, let then) where !machine.isDecided:
            if machine.leftOut > 0 { askLeftOut(machine, coordination, slot, now, &effects) }
            let silent = coordination.plan.owners.filter(machine.isWaiting)
            if machine.missing > 0 { for owner in silent { owesAnswer(owner, now) } }
            looksAtOwnHints = askFallbacksOfMissing(coordination, machine, slot, now, &effects)
            for _ in silent { askNextFallback(coordination, machine, slot, now, &effects) }
            coordination.phase = .reading(machine, then)
        case .ranking: contextsAreLate(coordination, slot, now)
        default: break
        }
        requests.put(coordination, at: slot)
        if looksAtOwnHints { lookAtOwnHints(coordination, slot, now, &effects) }
    }

    // MARK: Reads

    /// Whether this node is a fallback that may have hints of the request's partition, and may answer with them.
    private func mayKeepHints(_ plan: RequestPlan) -> Bool {
        plan.options.sloppy && !hints.isEmpty && !disk.isBacklogged && !plan.owners.contains(me)
            && hintTargets(of: plan.group).contains { hints.has($0, in: plan.group.partition) }
    }

    /// Whether enough owners have answered a read, or are expected to.
    func ownersWillDo(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Bool {
        let expected = zip(machine.owners, machine.standings).count { owner, standing in
            guard coordination.lookAt != nil, standing == .waiting || standing == .leftOut else { return false }
            return owner == me ? !disk.reads.isStalled : isResponsive(owner, now)
        }
        return machine.quorum.primary + expected >= machine.quorum.asked.most
    }

    /// Asks a fallback for each owner that is missing, once. Returns whether this node is to look at its own hints.
    func askFallbacksOfMissing(
        _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard machine.missing > 0 else { return false }
        for _ in 0 ..< machine.missing { askNextFallback(coordination, machine, slot, now, &effects) }
        machine.missing = 0
        return askItself(coordination, machine)
    }

    /// Asks every fallback that was not asked. Returns whether this node is to look at its own hints.
    func widen(
        _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) -> Bool {
        while askNextFallback(coordination, machine, slot, now, &effects) {}
        return askItself(coordination, machine)
    }

    private func askItself(_ coordination: Coordination, _ machine: ReadMachine) -> Bool {
        guard !machine.hasAskedItself, mayKeepHints(coordination.plan) else { return false }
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
        let fetch = Fetch(
            exchange: slot, epoch: layout.epoch, group: plan.group, key: coordination.key, digest: nil,
            hints: true, timeLeft: coordination.deadline - now.monotonic,
            abridgement: machine.projection.map { .projection($0) })
        effects.append(.send(.fetch(fetch), to: member))
        return true
    }
}

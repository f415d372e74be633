// Who has learnt the layout's version: told to everybody, and waited for by the slots whose owners it replaced (design,
// section 7, rules 5 and 6).

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

extension NodeMachine {
    /// Slots that this node got with this version, where somebody may not know it yet.
    func raiseFences(_ now: Now, _ effects: inout Effects) {
        transition.fences = [:]
        let mine = layout.dropped.filter { layout.owner(of: $0.partition, slot: $0.slot) == me }
        for dropped in mine where !settings.omitted.contains(.fences) {
            if !transition.stands(dropped, in: layout, at: me) { transition.fences[dropped.partition] = dropped }
        }
        // The fences of the version before stood when this one was decided, but for those that it has taken over.
        for partition in transition.held.keys.sorted() where transition.fences[partition] == nil {
            release(transition.held.removeValue(forKey: partition) ?? [], now, &effects)
        }
    }

    /// An acknowledgement of a slot: behind its barrier it waits for the slot's fence.
    func acknowledge(_ waiting: AwaitingBarrier, of group: Group, _ strength: BarrierStrength, isPatient: Bool = false)
    {
        let isFenced =
            !transition.fences.isEmpty && transition.fences[group.partition].map { $0.slot < Int(group.n) } ?? false
        barriers.await(isFenced ? .fenced(group.partition, waiting) : waiting, strength, isPatient: isPatient)
    }

    /// The barrier of such an acknowledgement has completed.
    func passedBeforeFence(
        _ partition: PartitionIndex, _ waiting: AwaitingBarrier, _ strength: BarrierStrength, _ now: Now,
        _ effects: inout Effects
    ) {
        if transition.fences[partition] == nil {
            passed(waiting, strength, now, &effects)
        } else {
            var held = transition.held.removeValue(forKey: partition) ?? []
            // While the former owner is away nothing ends that. Few requests wait so long, and what is never sent does no harm.
            while let first = held.first, now.monotonic - first.since > limits.defaultTimeout { held.removeFirst() }
            held.append(Transition.HeldAcknowledgement(waiting: waiting, strength: strength, since: now.monotonic))
            transition.held[partition] = held
        }
    }

    private func lookAtFences(_ now: Now, _ effects: inout Effects) {
        guard !transition.fences.isEmpty else { return }
        for partition in transition.fences.keys.sorted() {
            guard let dropped = transition.fences[partition], transition.stands(dropped, in: layout, at: me) else {
                continue
            }
            transition.fences[partition] = nil
            release(transition.held.removeValue(forKey: partition) ?? [], now, &effects)
        }
    }

    private func release(
        _ held: Deque<Transition.HeldAcknowledgement>, _ now: Now, _ effects: inout Effects
    ) {
        for one in held { passed(one.waiting, one.strength, now, &effects) }
    }

    // MARK: Reports

    /// Those that have learnt this version, as far as somebody may wait for them (rule 5): that is few of a large cluster.
    /// O(dropped slots); O(members) where the former owner of one is lost for good.
    private var learntAndAwaited: Set<MemberNumber> {
        var named: Set<MemberNumber> = []
        for dropped in layout.dropped {
            guard let member = layout.member(dropped.member), member.standing != .lost else { return transition.learnt }
            if transition.learnt.contains(member.number) { named.insert(member.number) }
        }
        return named
    }

    private func transitionReport(to member: MemberNumber, _ learnt: Set<MemberNumber>) -> Message {
        // Who was not heard under this version is not said to have learnt it: then it answers.
        var learnt = learnt
        if transition.behind.contains(member) { learnt.remove(member) } else { learnt.insert(member) }
        return .transitionReport(
            TransitionReport(
                epoch: layout.epoch,
                complete: transition.completions.keys.sorted().compactMap { partition in
                    transition.completions[partition].map { TransitionReport.Completion(partition, attempt: $0) }
                },
                learnt: learnt.sorted(), void: transition.void.sorted()))
    }

    /// Tells everybody that is connected, also those that are held dead.
    func tellTransition(_ effects: inout Effects) {
        guard service != .starting else { return }
        transition.ticks = 0
        let learnt = learntAndAwaited
        for member in peers.keys where isConnected(member) {
            effects.append(.send(transitionReport(to: member, learnt), to: member))
        }
    }

    /// A member is connected: under the first layout there is nothing to tell.
    func tellTransition(to member: MemberNumber, _ effects: inout Effects) {
        if !layout.isFirst, service != .starting {
            effects.append(.send(transitionReport(to: member, learntAndAwaited), to: member))
        }
    }

    func receive(
        _ report: TransitionReport, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let isHeardAlready = !transition.behind.contains(member)
        hears(report.epoch, from: member, now, &effects)
        guard report.epoch == layout.epoch else { return }
        transition.areVoid(report.void)
        if !report.void.isEmpty { restartVoidTakeovers() }
        for completion in report.complete {
            transition.complete(completion.partition, attempt: completion.attempt)
        }
        transition.haveLearnt(report.learnt)
        if !report.learnt.contains(me) {
            tellTransition(to: member, &effects)
            // What it was told before it had learnt this version it has not listened to.
            if isHeardAlready { tellProgress(to: member, &effects) }
        }
        lookAtFences(now, &effects)
        if !report.complete.isEmpty { succeedAtOnce(now, &effects) }
    }

    /// A member speaks under an epoch, which it has learnt durably. When both are under the same one they tell each other what
    /// counts only there.
    func hears(_ epoch: Epoch, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if epoch == layout.epoch {
            if transition.heard.insert(member).inserted { isHeardFirst(member) }
            guard !transition.behind.isEmpty, transition.isHere(member) else { return }
            tellProgress(to: member, &effects)
            lookAtFences(now, &effects)
        } else if epoch > layout.epoch {
            askForLayout(of: member, epoch, &effects)
        } else if peers[member] != nil {
            transition.isBehind(member)
            sendLayout(to: member, &effects)
        }
    }
}

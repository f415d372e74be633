// Keys that end by themselves are removed: a deadline passes, and nobody asks for them any more.
//
// What must hold: **what was made to last longer, and was acknowledged, is not removed.** So the removal is an update like
// others: a quorum is read, what it found is taken in, and only then the type looks whether the key has ended. It leaves a
// marker as every removal does, so that nothing comes back.
//
// The first owner of a key does it; each further one waits a little longer, and mostly finds that it was done.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

extension NodeMachine {
    /// So many keys are ended at one tick of anti-entropy.
    private static let endingsPerTick = 512
    /// Seconds between one owner's turn and the next one's.
    private static let turn: Int64 = 5

    /// An object is stored, or was read by the scrub.
    func noteEnd(of object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        guard let end = rule.end(of: object),
            let place = layout.preferenceList(for: group).primaries.firstIndex(of: me)
        else { return }
        endings.note(
            Folding.Candidate(group: group, key: key), at: end.milliseconds / 1_000 + 1 + Int64(place) * Self.turn)
    }

    /// The tick.
    func endKeys(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, !isReadOnly, !isStopping, mayBegin(.reclaim, now) else { return }
        for key in endings.take(until: now.wall, atMost: Self.endingsPerTick) { end(key, now, &effects) }
    }

    private func end(_ candidate: Folding.Candidate, _ now: Now, _ effects: inout Effects) {
        guard layout.isOwner(me, of: candidate.group), case .typed(let type) = rule(of: candidate.key),
            let operation = type.ending
        else { return }
        let request = ClientRequest(key: candidate.key, operation: .update(operation, context: nil, id: nil))
        // Where it cannot be done now the scrub finds the key again.
        guard let plan = try? plan(request) else { return }
        let coordination = Coordination(
            target: .none, request: request, plan: plan, started: now.monotonic,
            deadline: now.monotonic + plan.options.timeout)
        coordination.hasReadMajority = true
        let slot = reserve(for: coordination)
        counters.endings += 1
        startRead(coordination, slot, plan.options.readBefore(), .write, now, &effects)
    }
}

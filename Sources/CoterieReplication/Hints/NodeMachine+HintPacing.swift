// A hint is a whole object. One that is large and written often would keep its coordinator and the fallback busy with little else. So
// a pause follows each hint of it, and one more hint brings all that was written meanwhile.
//
// What must hold: a write does without its hint only while the other owners make its quorum; where they fail it or are silent, a fallback
// is asked as ever. The later hint counts for no write. Where it is lost, anti-entropy brings the owner what it lacks.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The time behind a large object's hint in which no other is sent.
struct HintPause {
    struct Subject: Hashable {
        let kept: KeptKey
        let target: MemberNumber
    }

    /// It lasts one `hintInterval`, and another for each so many bytes.
    static let bytesPerInterval = 64 << 10

    let fallback: MemberNumber
    let end: Instant
    /// Whether the object was written meanwhile.
    var isOwed = false
}

extension NodeMachine {
    /// Sends a hint to a fallback. Behind that of a large object, which is known here, a pause begins.
    func send(hint: Store, to fallback: MemberNumber, _ now: Now, _ effects: inout Effects) {
        effects.append(.send(.store(hint), to: fallback))
        guard let target = hint.hintFor, engine.object(hint.group, hint.key.bytes) != nil else { return }
        if hintPauses.isEmpty { wakeHintPauses(now, &effects) }
        let subject = HintPause.Subject(kept: KeptKey(group: hint.group, key: hint.key), target: target)
        let length = settings.hintInterval * Int64(1 + hint.object.readableBytes / HintPause.bytesPerInterval)
        // What is owed stays so: this may be the hint of an earlier write, which was late.
        hintPauses[subject] = HintPause(
            fallback: fallback, end: now.monotonic + length, isOwed: hintPauses[subject]?.isOwed ?? false)
    }

    /// Leaves a write's hint to the end of a pause; false where it is to be sent now.
    func putOffHint(for owner: MemberNumber, of coordination: Coordination, _ now: Now) -> Bool {
        let plan = coordination.plan
        guard !hintPauses.isEmpty, !isStopping, plan.underWay == nil, ownersWillDo(coordination, now),
            ownPace.isQuick(at: now.monotonic)
        else { return false }
        let subject = HintPause.Subject(kept: KeptKey(group: plan.group, key: coordination.key), target: owner)
        guard let pause = hintPauses[subject], isWell(pause.fallback) else { return false }
        hintPauses[subject]?.isOwed = true
        counters.hintsPutOff += 1
        return true
    }

    /// Ends the pauses that are over; all, of a node that stops.
    func endHintPauses(_ now: Now, _ effects: inout Effects) {
        let over = hintPauses.filter { isStopping || $0.value.end <= now.monotonic }.sorted {
            ($0.key.kept.key, $0.key.target) < ($1.key.kept.key, $1.key.target)
        }
        for (subject, _) in over { hintPauses[subject] = nil }
        if !hintPauses.isEmpty { wakeHintPauses(now, &effects) }
        for (subject, pause) in over where pause.isOwed { sendOwed(subject, to: pause.fallback, now, &effects) }
    }

    private func wakeHintPauses(_ now: Now, _ effects: inout Effects) {
        effects.append(.setTimer(.hintPauses, at: now.monotonic + settings.hintInterval))
    }

    /// The object as it is now: nothing of an earlier round or layout is kept for this.
    private func sendOwed(_ subject: HintPause.Subject, to fallback: MemberNumber, _ now: Now, _ effects: inout Effects)
    {
        let (group, key) = (subject.kept.group, subject.kept.key)
        guard service == .serving, layout.isOwner(me, of: group), layout.isOwner(subject.target, of: group),
            layout.preferenceList(for: group).fallbacks.contains(fallback), isReachable(fallback),
            let object = engine.object(group, key.bytes)
        else { return }
        let hint = Store(
            exchange: 0, epoch: layout.epoch, round: rounds.current, group: group, key: key, object: object.encoded(),
            event: nil, durable: false, hintFor: subject.target)
        send(hint: hint, to: fallback, now, &effects)
    }
}

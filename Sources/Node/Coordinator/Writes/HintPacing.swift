// A hint is a whole object. One that is large and written often would keep its coordinator and the fallback busy with little else. So
// a pause follows each hint of a large object, and one more hint brings all that was written meanwhile.
//
// What must hold: a write does without its hint only while the other owners make its quorum. If they fail or are silent, a fallback is
// asked as ever. The later hint counts for no write. If it is lost, anti-entropy brings the owner what it lacks.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import NIOCore

/// Sends hints to fallbacks, and keeps the pauses between those of large objects.
final class HintPacing: NodePart {
    private struct Subject: Hashable {
        let kept: KeptKey
        let target: MemberNumber
    }

    private struct Pause {
        let fallback: MemberNumber
        let end: Instant
        /// Whether the object was written meanwhile.
        var isOwed: Bool
    }

    /// A pause lasts one `hintInterval`, and another for each so many bytes.
    private static let bytesPerInterval = 64 << 10

    let view: ClusterView
    private let replica: Replica
    private let peers: Peers
    /// The timer is set while there are any.
    private var pauses: [Subject: Pause] = [:]

    init(_ view: ClusterView, _ replica: Replica, _ peers: Peers) {
        self.view = view
        self.replica = replica
        self.peers = peers
    }

    func send(_ hint: Store, to fallback: MemberNumber, _ now: Now, _ effects: inout Effects) {
        peers.outbox.add(hint, for: fallback, mayWait: false)
        guard let target = hint.hintFor, replica.store.knownObject(hint.group, hint.key) != nil else { return }
        if pauses.isEmpty { setTimer(now, &effects) }
        let subject = Subject(kept: KeptKey(group: hint.group, key: hint.key), target: target)
        let length = settings.hintInterval * Int64(1 + hint.object.readableBytes / Self.bytesPerInterval)
        // A hint that is owed stays so: this may be the late hint of an earlier write.
        pauses[subject] = Pause(
            fallback: fallback, end: now.monotonic + length, isOwed: pauses[subject]?.isOwed ?? false)
    }

    /// Leaves a write's hint to the end of a pause. False if it is to be sent now.
    func putOff(for owner: MemberNumber, of coordination: Coordination, _ now: Now) -> Bool {
        guard !pauses.isEmpty, !view.isStopping, coordination.plan.underWay == nil, ownersWillDo(coordination, now)
        else { return false }
        let subject = Subject(kept: KeptKey(group: coordination.plan.group, key: coordination.key), target: owner)
        guard let pause = pauses[subject], view.isWell(pause.fallback) else { return false }
        pauses[subject]?.isOwed = true
        counters.hintsPutOff += 1
        return true
    }

    /// Whether enough owners are there for the write, and there is time to ask fallbacks should they be silent.
    private func ownersWillDo(_ coordination: Coordination, _ now: Now) -> Bool {
        coordination.lookAt != nil && replica.disk.takesMore && !replica.disk.readsAreStalled && peers.isQuick(me, now)
            && coordination.ownersSuffice { $0 == me || view.isResponsive($0, now) }
    }

    /// Ends the pauses that are over, and all of them when the node stops.
    func endPauses(_ now: Now, _ effects: inout Effects) {
        let over = pauses.filter { view.isStopping || $0.value.end <= now.monotonic }.sorted {
            ($0.key.kept.key, $0.key.target) < ($1.key.kept.key, $1.key.target)
        }
        for (subject, _) in over { pauses[subject] = nil }
        if !pauses.isEmpty { setTimer(now, &effects) }
        for (subject, pause) in over where pause.isOwed { sendOwed(subject, to: pause.fallback, now, &effects) }
    }

    private func setTimer(_ now: Now, _ effects: inout Effects) {
        effects.append(.setTimer(.hintPauses, at: now.monotonic + settings.hintInterval))
    }

    /// Sends the object as it is now, so that nothing of an earlier round or layout has to be kept.
    private func sendOwed(_ subject: Subject, to fallback: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let (group, key) = (subject.kept.group, subject.kept.key)
        guard replica.service == .serving, view.owns(group), layout.isOwner(subject.target, of: group),
            layout.preferenceList(for: group).fallbacks.contains(fallback), view.isReachable(fallback),
            let object = replica.store.knownObject(group, key)
        else { return }
        let hint = Store(
            exchange: 0, epoch: layout.epoch, round: view.rounds.current, group: group, key: key,
            object: object.encoded(),
            event: nil, durable: false, hintFor: subject.target)
        send(hint, to: fallback, now, &effects)
    }
}

// An owner's side of ordering one group: it promises, tests and accepts batches, and applies those that are chosen.
//
// What must hold (Rules, section 10):
//   - A promise or an acceptance leaves only behind an fsync (rule 5).
//   - **An owner that accepts a batch holds exactly that batch's base**, or at least the base if the batch is exempt. So the round
//     that chooses a batch is also the quorum read, and its write-back (rule 5).
//   - It has then also applied the batch's predecessor. So a majority has applied every chosen batch but the last (rule 9).
//   - It lets go of an unapplied batch only when it holds what a majority has of that batch's keys. A read that has heard one owner
//     before the batch and this one after it would else miss the batch (rule 9).
//   - The owner of a moving slot passes on what it has accepted, and answers when its successor has accepted too (rule 15).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

/// The acceptor of one group. Its durable state is the group's `AcceptorRecord`.
final class Acceptor: NodePart {
    /// The last batch that this owner was asked to accept.
    private struct Offer {
        let stamp: Stamp
        let batch: OrderedBatch
        let isRecorded: Bool
        let sender: MemberNumber
        /// The keys of which the sender has supplied all that it has.
        var supplied: Set<ObjectKey> = []
    }

    /// An answer that waits for its barrier.
    private struct Vote {
        let number: UInt64
        let ballot: OrderingBallot
        let step: OrderingStep
        let receiver: MemberNumber
    }

    private let context: GroupContext
    private let entry: AcceptorRecords.Entry
    private var offer: Offer?
    private var votes: Deque<Vote> = []
    private var lastVote: UInt64 = 0
    /// The read before letting go of the batch that was accepted under this stamp, and who has answered it.
    private var release: (stamp: Stamp, answered: Set<MemberNumber>)?
    /// The last batch that is known to be chosen.
    private var chosenID: Stamp?
    /// The stamp of the unapplied batch, and since when it is held.
    private var held: (stamp: Stamp, since: Instant)?

    /// A fence may hold votes for good. Holders ask again.
    private static let mostVotes = 16

    init(_ context: GroupContext) {
        self.context = context
        entry = context.replica.acceptors.entry(of: context.group)
    }

    var view: ClusterView { context.view }
    private var record: AcceptorRecord { @inline(__always) _read { yield entry.record } }

    /// Since when a batch that writes something is unapplied here.
    var unappliedSince: Instant? { held?.since }

    /// Whether the unapplied batch is chosen, and this replica has not been able to store it.
    var awaitsOwnStore: Bool { chosenID != nil && chosenID == record.unapplied?.id }

    func reset() { (offer, votes, release, chosenID) = (nil, [], nil, nil) }

    /// From when on this acceptor needs a takeover: to be restored, or to learn what became of its unapplied batch.
    func takeoverDue(_ now: Now) -> Instant? {
        guard entry.hasUnappliedWrites, let stamp = record.stamp else {
            held = nil
            return record.isLost ? now.monotonic : nil
        }
        let since = held.flatMap { $0.stamp == stamp ? $0.since : nil } ?? now.monotonic
        held = (stamp, since)
        if record.isLost { return now.monotonic }
        if awaitsOwnStore { return nil }
        let ballot = stamp.ballot
        let isHolderThere =
            context.owners.contains(ballot.member) && view.isReachable(ballot.member)
            && view.peers[ballot.member]?.nonce == ballot.nonce
        return isHolderThere ? since + settings.hintAfter : since
    }

    // MARK: Promising

    func prepare(
        _ ballot: OrderingBallot, keys: [ObjectKey], abandoned: [Stamp], from member: MemberNumber,
        _ effects: inout Effects
    ) throws(Stalled) {
        guard context.isOwner, admits(ballot, from: member) else { return }
        guard let objects = try context.export(keys, &effects) else { return refuse(ballot, .corrupt, member) }
        guard promise(ballot, to: member) else { return }
        vote(.promise(ballot, record, objects: objects, abandoned: abandoned), for: ballot, to: member, isFenced: false)
    }

    /// Refuses a ballot that is superseded, or that the replica cannot take part in now.
    private func admits(_ ballot: OrderingBallot, from member: MemberNumber) -> Bool {
        if let code = context.replica.reader.objection {
            refuse(ballot, code, member)
        } else if let promised = record.promised, ballot < promised, !omits(.promises) {
            context.send(.superseded(by: promised), to: member)
        } else {
            return true
        }
        return false
    }

    private func promise(_ ballot: OrderingBallot, to member: MemberNumber) -> Bool {
        if let promised = entry.record.promised, ballot <= promised { return true }
        var record = entry.record
        record.promised = ballot
        return write(record, for: ballot, member)
    }

    /// While room is on its way nothing is answered: the holder asks again.
    private func write(_ record: AcceptorRecord, for ballot: OrderingBallot, _ member: MemberNumber) -> Bool {
        if context.replica.disk.isRoomComing(for: record) { return false }
        do throws(StorageFailure) {
            try context.replica.acceptors.write(record, of: context.group)
            return true
        } catch {
            refuse(ballot, error.code, member)
            return false
        }
    }

    private func refuse(_ ballot: OrderingBallot, _ code: ErrorCode, _ member: MemberNumber) {
        context.send(.unavailable(ballot, code), to: member)
    }

    // MARK: Accepting

    func accept(
        _ stamp: Stamp, _ batch: OrderedBatch, isRecorded: Bool, objects: [KeyedObject], from member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) throws(Stalled) {
        guard context.isOwner || member == context.predecessor else { return refuse(stamp.ballot, .notInSync, member) }
        guard admits(stamp.ballot, from: member) else { return }
        // A lost owner proposes only when all other owners have answered it (rule 16).
        if record.isLost, member != me, context.isOwner { return refuse(stamp.ballot, .notInSync, member) }
        if stamp < record.stamp ?? stamp || stamp < offer?.stamp ?? stamp { return }
        if let predecessor = batch.predecessor { try apply(chosen: predecessor.id, now, &effects) }
        guard try context.merge(objects, from: member, now, &effects) else {
            return refuse(stamp.ballot, context.storageTrouble, member)
        }
        if offer?.stamp != stamp { offer = Offer(stamp: stamp, batch: batch, isRecorded: isRecorded, sender: member) }
        offer?.supplied.formUnion(objects.map(\.key))
        try considerOffer(now, &effects)
    }

    private func considerOffer(_ now: Now, _ effects: inout Effects) throws(Stalled) {
        guard let offer else { return }
        let (stamp, batch, sender) = (offer.stamp, offer.batch, offer.sender)
        if record.stamp != stamp {
            // An adopted batch has held up some member's round all the time, so its age does no harm (rule 17).
            if stamp == batch.id, view.isTooOld(batch.round) { return refuse(stamp.ballot, .notInSync, sender) }
            if let objection = try objection(to: offer, &effects) { return context.send(objection, to: sender) }
            guard offer.isRecorded else {
                if promise(stamp.ballot, to: sender) { vote(for: offer) }
                return
            }
            // An adopted batch may be chosen already. Room that is on its way is waited for: the holder asks again.
            if stamp == batch.id, chosenID != batch.id, let demand = roomLacking(for: batch) {
                return context.replica.disk.willFit(demand) ? () : refuse(stamp.ballot, .diskFull, sender)
            }
            guard mayLetGo(for: batch) else { return }
            var record = record
            (record.promised, record.stamp, record.isLost) = (
                max(record.promised ?? stamp.ballot, stamp.ballot), stamp, false
            )
            (record.isLossAccepted, record.isSuspended) = (false, batch.isSuspended)
            if record.batchID != batch.id || record.unapplied != nil { record.accepted = .unapplied(batch) }
            guard write(record, for: stamp.ballot, sender) else { return }
            release = nil
        }
        if chosenID == batch.id { try applyChosen(now, &effects) }
        vote(for: offer)
    }

    /// The answer of an owner that holds less or more than the batch rests on.
    private func objection(to offer: Offer, _ effects: inout Effects) throws(Stalled) -> OrderingStep? {
        let batch = offer.batch
        try context.pin(batch.base.lazy.map { $0.key }, &effects)
        var lacking = (batch.predecessor?.writes ?? []).compactMap { context.hasHandled($0.dot) ? nil : $0.key }
        if omits(.carryingPredecessor) { lacking = [] }
        var ahead: [ObjectKey] = []
        let carried = Set(lacking)
        for base in batch.base {
            guard let own = context.object(base.key)?.context else { return .unavailable(offer.stamp.ballot, .corrupt) }
            if !own.descends(base.context), !carried.contains(base.key), !omits(.writeBack) { lacking.append(base.key) }
            if !base.context.descends(own) { ahead.append(base.key) }
        }
        // A successor is offered only what its slot's owner has tested.
        if !ahead.isEmpty, !batch.isExempt, context.isOwner, chosenID != batch.id, !omits(.aheadTest) {
            return .ahead(offer.stamp, objects: try context.export(ahead, &effects) ?? [])
        }
        lacking.removeAll(where: offer.supplied.contains)
        return lacking.isEmpty ? nil : .lacks(offer.stamp, keys: lacking)
    }

    /// The keys that a batch writes are pinned with its base.
    private func roomLacking(for batch: OrderedBatch) -> RoomDemand? {
        guard !context.replica.disk.hasAmpleRoom else { return nil }
        for write in batch.writes {
            guard context.isPinned(write.key), let own = context.object(write.key) else { continue }
            if let demand = context.replica.disk.roomLacking(for: write, over: own) { return demand }
        }
        return nil
    }

    // MARK: Letting go

    /// Whether the batch may replace the one that is held. Otherwise a majority is asked for the keys of that one.
    private func mayLetGo(for batch: OrderedBatch) -> Bool {
        guard entry.hasUnappliedWrites, let stamp = record.stamp, let held = record.unapplied else { return true }
        // The same batch, its predecessor, which is applied by now, or a rival, which was never chosen.
        if held.id == batch.id || held.id == batch.predecessor?.id || held.predecessor?.id == batch.predecessor?.id {
            return true
        }
        // Neither a successor nor a lost owner answers majority reads.
        if !context.isOwner || record.isLost || omits(.readingBeforeRelease) { return true }
        let answered = release.flatMap { $0.stamp == stamp ? $0.answered : nil } ?? []
        if answered.count >= context.majority { return true }
        release = (stamp, answered)
        for owner in context.owners where !answered.contains(owner) {
            context.send(.read(stamp, keys: held.writes.map(\.key)), to: owner)
        }
        return false
    }

    func read(_ keys: [ObjectKey], for stamp: Stamp, from member: MemberNumber, _ effects: inout Effects)
        throws(Stalled)
    {
        guard context.isOwner, context.replica.reader.objection == nil, !record.isLost,
            let objects = try context.export(keys, &effects)
        else { return }
        context.send(.found(stamp, objects: objects), to: member)
    }

    func found(
        _ objects: [KeyedObject], for stamp: Stamp, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    )
        throws(Stalled)
    {
        guard release?.stamp == stamp, record.stamp == stamp, try context.merge(objects, from: member, now, &effects)
        else {
            return
        }
        release?.answered.insert(member)
        guard release?.answered.count ?? 0 >= context.majority, let offer,
            admits(offer.stamp.ballot, from: offer.sender)
        else {
            return
        }
        try considerOffer(now, &effects)
    }

    // MARK: Applying

    func chosen(_ stamp: Stamp, _ id: Stamp, predecessor: Stamp?, _ now: Now, _ effects: inout Effects) throws(Stalled)
    {
        guard context.replica.service == .serving, context.isOwner || context.predecessor != nil else { return }
        try apply(chosen: id, now, &effects)
        if let successor = context.successor {
            context.send(.chosen(stamp, batch: id, predecessor: predecessor), to: successor)
        }
    }

    /// Another owner has applied this batch. To learn that needs no majority.
    func applyHeld(ifChosen id: Stamp, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        if context.replica.service == .serving, record.unapplied?.id == id { try apply(chosen: id, now, &effects) }
    }

    /// A batch that this owner was offered and has not accepted is applied too, so that the owner does not fall behind.
    private func apply(chosen id: Stamp, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        if record.unapplied?.id == id {
            chosenID = id
            try applyChosen(now, &effects)
        } else if let batch = offer?.batch, batch.id == id, !awaitsOwnStore {
            chosenID = id
            try context.pin(batch.base.lazy.map { $0.key }, &effects)
            if offer?.sender == me || roomLacking(for: batch) == nil {
                _ = try context.apply(batch, round: batch.round, now, &effects)
            }
        }
        if offer?.batch.id == id, release == nil { offer = nil }
    }

    /// The record follows the objects in the log, so nobody waits for an fsync.
    func applyChosen(_ now: Now, _ effects: inout Effects) throws(Stalled) {
        guard let batch = record.unapplied, batch.id == chosenID,
            try context.apply(batch, round: view.rounds.current, now, &effects)
        else { return }
        var record = record
        record.accepted = .applied(batch.outline)
        // If the store refuses, `awaitsOwnStore` stays true.
        try? context.replica.acceptors.write(record, of: context.group)
        context.replica.barriers.requestSoon()
    }

    // MARK: Voting

    private func vote(for offer: Offer) {
        vote(.accepted(offer.stamp), for: offer.stamp.ballot, to: offer.sender, isFenced: !omits(.fencedVotes))
    }

    private func vote(_ step: OrderingStep, for ballot: OrderingBallot, to member: MemberNumber, isFenced: Bool) {
        lastVote += 1
        if votes.count >= Self.mostVotes { votes.removeFirst() }
        votes.append(Vote(number: lastVote, ballot: ballot, step: step, receiver: member))
        if omits(.durableVotes) { voteIsDurable(lastVote, nil) }
        context.replica.barriers.awaitVote(.ordering(context.group, lastVote), in: context.group, isFenced: isFenced)
    }

    func voteIsDurable(_ number: UInt64, _ failure: StorageFailure?) {
        guard let place = votes.firstIndex(where: { $0.number == number }) else { return }
        let vote = votes.remove(at: place)
        if let failure { return refuse(vote.ballot, failure.code, vote.receiver) }
        guard case .accepted(let stamp) = vote.step else { return context.send(vote.step, to: vote.receiver) }
        guard let successor = context.successor, !omits(.acceptingSuccessor) else {
            if offer?.stamp == stamp, offer?.isRecorded == false { offer = nil }
            return context.send(vote.step, to: vote.receiver)
        }
        guard view.isReachable(successor) else { return refuse(vote.ballot, .insufficientReplicas, vote.receiver) }
        passOn(stamp, to: successor, objects: [])
    }

    private func passOn(_ stamp: Stamp, to successor: MemberNumber, objects: [KeyedObject]) {
        guard let offer, offer.stamp == stamp, chosenID != offer.batch.id || stamp != offer.batch.id else { return }
        context.send(.accept(stamp, offer.batch, isRecorded: offer.isRecorded, objects: objects), to: successor)
    }

    /// The successor speaks only to its slot's owner, who speaks for the slot.
    func successorAnswered(_ step: OrderingStep, _ effects: inout Effects) throws(Stalled) {
        guard context.replica.service == .serving, !record.isLost, let successor = context.successor else { return }
        switch step {
        case .accepted(let stamp): context.send(step, to: stamp.ballot.member)
        case .unavailable(let ballot, _): context.send(step, to: ballot.member)
        case .lacks(let stamp, let keys):
            if let objects = try context.export(keys, &effects) { passOn(stamp, to: successor, objects: objects) }
        default: break
        }
    }
}

// The answers to a takeover, and what the new holder must propose first (Rules, section 10, rules 10, 11 and 16).
//
// As in Paxos, the batch with the highest stamp may have been chosen, and is proposed again. But a batch is tested against the owners'
// objects in the round that accepts it. One that a minority holds may thus rest on a stale base, and must then not take effect.
// What must hold: **a batch is dropped only if it was never chosen, and adopted only if its base lacks no write that a majority had
// acknowledged before its commands began.** Where only a lost owner could tell the two apart, the batch is adopted.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The promises for one ballot.
struct Promises {
    struct Answer {
        let member: MemberNumber
        let record: AcceptorRecord
        /// Of `Promises.keys`.
        let objects: [KeyedObject]
        let abandoned: [Stamp]
    }

    enum Verdict {
        case waiting
        /// The owners must be asked again, for the objects of these keys too.
        case needs([ObjectKey])
        /// The next batch follows this one, which is applied somewhere; nil if there has been none.
        case follows(BatchOutline?)
        case adopt(OrderedBatch)
        case drop(OrderedBatch)
    }

    let ballot: OrderingBallot
    /// This owner's record is lost, so all owners must answer.
    let isRestoring: Bool
    /// The keys whose objects are asked for.
    private(set) var keys: [ObjectKey] = []
    private var asked: Set<ObjectKey> = []
    private(set) var answers: [Answer] = []
    /// The other owners are asked once the own promise is durable. So whoever has heard all owners knows the highest ballot.
    var isOwnPromiseDurable = false

    init(_ ballot: OrderingBallot, isRestoring: Bool, keys: [ObjectKey]) {
        (self.ballot, self.isRestoring) = (ballot, isRestoring)
        ask(for: keys)
    }

    func has(_ member: MemberNumber) -> Bool { answers.contains { $0.member == member } }

    /// An answer to an earlier question, for fewer keys, does not count.
    mutating func add(_ answer: Answer) {
        if answer.objects.count == keys.count, !has(answer.member) { answers.append(answer) }
    }

    mutating func ask(for more: [ObjectKey]) {
        for key in more where !asked.contains(key) {
            keys.append(key.detached)
            asked.insert(keys[keys.count - 1])
        }
        answers = []
    }

    /// The record with the highest stamp; nil if no owner that has answered knows of any batch.
    private var top: AcceptorRecord? {
        answers.compactMap { answer in answer.record.stamp.map { (stamp: $0, record: answer.record) } }
            .max { $0.stamp < $1.stamp }?.record
    }

    /// Whether the group was suspended, or a batch may have been chosen by owners that have all forgotten it (rule 16).
    func suspends(in context: GroupContext) -> Bool {
        guard let top, !context.omits(.suspending) else { return false }
        let forgetful = answers.count { $0.record.isLost && !$0.record.isLossAccepted }
        // Owners that are declared lost count too. If they alone are a majority, the operator has accepted that.
        let gone = min(context.slots.count - context.owners.count, context.majority - 1)
        return top.isSuspended || forgetful + gone >= context.majority
    }

    func verdict(in context: GroupContext) -> Verdict {
        let hasMajority = answers.count { !$0.record.isLost } >= context.majority
        guard isRestoring && !context.omits(.restoringFromAll) ? context.owners.allSatisfy(has) : hasMajority else {
            return .waiting
        }
        guard let top else { return .follows(nil) }
        let holders = answers.filter { $0.record.batchID == top.batchID }
        for case .applied(let outline)? in holders.map(\.record.accepted) {
            let missed = outline.writes.filter { !context.hasHandled($0.dot) }.map(\.key)
            return missed.allSatisfy(asked.contains) ? .follows(outline) : .needs(missed)
        }
        guard let batch = top.unapplied else { return .waiting }
        guard batch.keys.allSatisfy(asked.contains) else { return .needs(batch.keys) }
        return judge(batch, heldBy: holders, in: context)
    }

    /// No owner that has answered has applied the batch.
    private func judge(_ batch: OrderedBatch, heldBy holders: [Answer], in context: GroupContext) -> Verdict {
        let objects = merged(context.view)
        func object(_ key: ObjectKey) -> CausalObject { objects[key] ?? CausalObject() }
        if context.omits(.adopting) { return .drop(batch) }
        // Only after losses at several owners: an old copy holds the batch, or nobody has what its events build on.
        if holders.allSatisfy(\.record.isLost), batch.round + Self.roundsOfAHeldBatch < context.view.rounds.current {
            return .drop(batch)
        }
        let alone = Set(batch.writes.filter { $0.object == nil }.map(\.key))
        if batch.base.contains(where: { alone.contains($0.key) && !object($0.key).context.descends($0.context) }) {
            return .drop(batch)
        }
        let stale = batch.base.filter { $0.differs(from: object($0.key)) }
        // Any of its dots proves a batch chosen. Events are stored one by one, so a crash may have left only the first.
        let shows = batch.writes.contains { object($0.key).context.covers($0.runs[0].first) }
        if batch.isExempt || stale.isEmpty || shows { return .adopt(batch) }
        if answers.contains(where: { $0.abandoned.contains(batch.id) }) { return .drop(batch) }
        // A majority has applied every earlier ordered write, so one of any majority would have objected.
        if stale.contains(where: { $0.missesOrderedWrite(in: object($0.key)) }) {
            return context.omits(.droppingAfterOrdered) ? .adopt(batch) : .drop(batch)
        }
        return context.omits(.countingHolders) ? .adopt(batch) : count(holders, of: batch, in: context)
    }

    /// A member that holds an unapplied batch stays within so many rounds of it, and so do all others.
    private static let roundsOfAHeldBatch: UInt64 = 3

    /// A plain write may have come before the batch or after it. If a majority passed the test, it came after.
    private func count(_ holders: [Answer], of batch: OrderedBatch, in context: GroupContext) -> Verdict {
        var (passed, unknown, isAwaited) = (0, 0, false)
        for (slot, owner) in context.slots.enumerated() {
            let answer = answers.first { $0.member == owner }
            if slot == batch.slot || holders.contains(where: { $0.member == owner }) {
                passed += 1
            } else if answer?.record.isLost ?? true {
                unknown += 1
                if answer == nil, !context.layout.isLost(owner) { isAwaited = true }
            }
        }
        if passed + unknown < context.majority { return .drop(batch) }
        if passed < context.majority {
            if isAwaited { return .waiting }
            context.counters.blindAdoptions += 1
        }
        return .adopt(batch)
    }

    /// What the owners that have answered hold together.
    private func merged(_ view: ClusterView) -> [ObjectKey: CausalObject] {
        var objects: [ObjectKey: CausalObject] = [:]
        for each in answers.flatMap(\.objects) {
            var object = objects[each.key] ?? CausalObject()
            object.merge(each.decoded ?? CausalObject())
            view.rule(of: each.key).settle(&object)
            objects[each.key] = object
        }
        return objects
    }
}

extension OrderedBatch.Base {
    /// Whether an object that includes the base has other live dots. Its context alone does not tell: that may still name a delete
    /// whose tombstone the batch's holder had reclaimed (rule 17).
    fileprivate func differs(from object: CausalObject) -> Bool {
        !context.descends(object.context)
            && (object.siblings.count != siblings || !object.liveDots.allSatisfy(context.covers))
    }

    /// Whether an ordered write is certainly a cause of that difference.
    fileprivate func missesOrderedWrite(in object: CausalObject) -> Bool {
        object.liveDots.contains { $0.replica.isOrdered && !context.covers($0) }
            || object.context.lastDots.allSatisfy { $0.replica.isOrdered || context.covers($0) }
    }
}

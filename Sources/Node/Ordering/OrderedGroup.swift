// One group's acceptor and holder. This file gives each task to one of them, and says when a takeover is needed for its own sake.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import DequeModule

/// All that a node keeps in memory for ordering one group.
final class OrderedGroup {
    let context: GroupContext
    let acceptor: Acceptor
    let holder: Holder
    /// The machine has noted that commands can be run.
    var isRunnable = false
    /// The machine has it among the groups that wait for something.
    var isNotedAsBusy = false

    init(_ context: GroupContext) {
        self.context = context
        acceptor = Acceptor(context)
        holder = Holder(context)
    }

    var isBusy: Bool { holder.isBusy || acceptor.unappliedSince != nil || !context.inbox.isEmpty }

    func reset(_ now: Now) {
        context.inbox.removeAll()
        context.unpinAll()
        context.followLayout()
        acceptor.reset()
        holder.reset(now)
    }

    func review(_ now: Now) {
        if acceptor.awaitsOwnStore, context.inbox.isEmpty { context.inbox.append(.apply) }
        holder.checkReach()
    }

    /// Runs the tasks, up to one that waits for the disk. Returns when the group is to be looked at again.
    func work(_ now: Now, _ effects: inout Effects) -> Instant? {
        if context.isStalled() { return holder.nextDue }
        var takeover: Instant?
        repeat {
            while let task = context.inbox.first {
                do throws(Stalled) { try perform(task, now, &effects) } catch { return holder.nextDue }
                context.inbox.removeFirst()
                context.unpinAll()
            }
            takeover = holder.takeOver(from: acceptor.takeoverDue(now), now)
        } while !context.inbox.isEmpty
        return earlier(takeover, holder.nextDue)
    }

    private func perform(_ task: GroupTask, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        switch task {
        case .run: try holder.run(now, &effects)
        case .apply: try acceptor.applyChosen(now, &effects)
        case .step(let step, let member) where member == context.successor:
            try acceptor.successorAnswered(step, &effects)
        case .step(let step, let member): try receive(step, from: member, now, &effects)
        }
    }

    private func receive(_ step: OrderingStep, from member: MemberNumber, _ now: Now, _ effects: inout Effects)
        throws(Stalled)
    {
        switch step {
        case .prepare(let ballot, let keys):
            holder.see(ballot, now)
            try acceptor.prepare(ballot, keys: keys, abandoned: holder.abandonedBatches, from: member, &effects)
        case .accept(let stamp, let batch, let isRecorded, let objects):
            holder.see(stamp.ballot, now)
            if let chosen = batch.predecessor { holder.isChosen(chosen.id) }
            try acceptor.accept(stamp, batch, isRecorded: isRecorded, objects: objects, from: member, now, &effects)
        case .chosen(let stamp, let batch, let predecessor):
            try acceptor.chosen(stamp, batch, predecessor: predecessor, now, &effects)
            holder.learn(batch, after: predecessor, chosenUnder: stamp.ballot, now)
        case .read(let stamp, let keys): try acceptor.read(keys, for: stamp, from: member, &effects)
        case .found(let stamp, let objects): try acceptor.found(objects, for: stamp, from: member, now, &effects)
        case .promise(let ballot, let record, let objects, let abandoned):
            if let chosen = record.lastApplied { try acceptor.applyHeld(ifChosen: chosen.id, now, &effects) }
            let answer = Promises.Answer(member: member, record: record, objects: objects, abandoned: abandoned)
            try holder.promised(ballot, answer, now, &effects)
        case .accepted(let stamp): try holder.accepted(stamp, by: member, now, &effects)
        case .ahead(let stamp, let objects): try holder.isAhead(member, of: stamp, objects, now, &effects)
        case .lacks(let stamp, let keys): try holder.supply(keys, to: member, for: stamp, &effects)
        case .superseded(let ballot): holder.see(ballot, now)
        case .unavailable(let ballot, let code): holder.isUnavailable(member, for: ballot, code, now)
        }
    }
}

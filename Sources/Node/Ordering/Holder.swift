// The owner that orders a group's commands for as long as no other takes over (Rules, section 10, rules 3, 4, 6 to 8 and 10).
//
// What must hold:
//   - **No command is answered before a majority of the slots has accepted its batch**, even if it writes nothing.
//   - A new holder's first batch is recorded, and holds no new command. It buries whatever a minority still holds.
//   - One batch is under way at a time. A batch that a majority cannot accept is replaced by a recorded one, for the same reason.
//   - **A suspended group runs no command** (rule 16). Each proposal says whether the group is suspended, and a takeover goes by the
//     highest one. So the suspension is chosen like a batch, and only a takeover that an operator has asked for ends it.
//
// States: idle → preparing → holding → idle. A higher ballot, a new epoch and a quarantine end a holding.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import DequeModule

/// The proposer of one group.
final class Holder: NodePart {
    private struct Holding {
        let ballot: OrderingBallot
        let isSuspended: Bool
        var proposals: UInt64 = 0
        /// The last recorded batch that was chosen.
        var predecessor: BatchOutline?
        /// No later batch may be recorded anywhere.
        var isClean = false
        /// A batch of commands has been chosen.
        var hasServed = false

        mutating func nextStamp() -> Stamp {
            proposals += 1
            return Stamp(ballot, proposals)
        }
    }

    private let context: GroupContext
    private var promises: Promises?
    private var holding: Holding?
    private var waiting = CommandQueue()
    private var flight: Flight?
    /// The flight of an earlier holding, until its fate is known.
    private var abandoned: Flight?
    /// The highest ballot that was seen.
    private var highest: OrderingBallot?
    /// The owners that have refused the present step.
    private var refusals: [MemberNumber: ErrorCode] = [:]
    private var pacing: Pacing
    /// Until when an operator waits for the end of the suspension. The acceptance must not cover a later loss.
    private var resumingUntil: Instant?

    private static let mostCommands = 256

    private static let suspension = Failure(
        .insufficientReplicas,
        "nothing was written: most of the key's owners had lost their state, so ordered commands may be lost and a lock "
            + "could be won twice; to go on, run: coterie cluster write-off --accept-loss")

    init(_ context: GroupContext) {
        self.context = context
        pacing = Pacing(context.view.node, context.group)
    }

    var view: ClusterView { context.view }
    private var ballot: OrderingBallot? { holding?.ballot ?? promises?.ballot }
    private var hasCommands: Bool { !waiting.isEmpty || abandoned != nil }

    var isBusy: Bool { hasCommands || promises != nil || flight != nil || isResuming }
    var isResuming: Bool { resumingUntil != nil }
    var canRun: Bool { holding != nil && flight == nil && abandoned == nil && !waiting.isEmpty }
    var abandonedBatches: [Stamp] { abandoned?.batchIDs ?? [] }

    var nextDue: Instant? {
        guard isBusy else { return nil }
        let proposed = earlier(flight?.earliestDeadline, abandoned?.earliestDeadline)
        return earlier(earlier(waiting.earliestDeadline, proposed), earlier(pacing.resendAt, resumingUntil))
    }

    func add(_ command: OrderedCommand) {
        waiting.append(command)
        checkReach()
    }

    /// An operator has accepted the loss for which the group is suspended.
    func resume(until deadline: Instant) { resumingUntil = deadline }

    // MARK: Taking over

    /// Begins a takeover if commands, an operator or the own acceptor need one. Returns when one can begin, if that is later.
    /// - Parameter needed: from when on the acceptor needs one.
    func takeOver(from needed: Instant?, _ now: Now) -> Instant? {
        guard promises == nil, flight == nil,
            let wanted = hasCommands && holding == nil || isResuming ? now.monotonic : needed
        else { return nil }
        let isRestoring = context.replica.acceptors.isLost(context.group)
        guard context.isOwner, context.replica.service == .serving,
            context.owners.count(where: context.isReachable) >= (isRestoring ? context.owners.count : context.majority)
        else { return nil }
        guard max(wanted, pacing.notBefore) <= now.monotonic else { return max(wanted, pacing.notBefore) }
        let seen = [highest, context.replica.acceptors[context.group]?.promised].compactMap { $0?.number }.max() ?? 0
        let ballot = OrderingBallot(epoch: layout.epoch, number: seen + 1, member: me, nonce: view.node.nonce)
        (highest, holding, promises) = (
            ballot, nil, Promises(ballot, isRestoring: isRestoring, keys: abandoned?.writtenKeys ?? [])
        )
        counters.groupTakeovers += 1
        send(isRepeat: false, now)
        return nil
    }

    func promised(_ ballot: OrderingBallot, _ answer: Promises.Answer, _ now: Now, _ effects: inout Effects)
        throws(Stalled)
    {
        guard var promises, promises.ballot == ballot else { return }
        let isFirst = answer.member == me && !exchange(&promises.isOwnPromiseDurable, with: true)
        promises.add(answer)
        let verdict = promises.verdict(in: context)
        var (predecessor, adopted) = (nil as BatchOutline?, nil as OrderedBatch?)
        switch verdict {
        case .waiting:
            self.promises = promises
            return isFirst ? send(isRepeat: false, now) : ()
        case .needs(let keys):
            promises.ask(for: keys)
            self.promises = promises
            return send(isRepeat: false, now)
        case .follows(let outline): predecessor = outline
        case .drop(let batch): predecessor = batch.predecessor
        case .adopt(let batch): (predecessor, adopted) = (batch.predecessor, batch)
        }
        // The holder supplies these objects to the owners that lack them.
        for answer in promises.answers where answer.member != me {
            guard try context.merge(answer.objects, from: answer.member, now, &effects) else {
                return giveUp(context.storageTrouble, now)
            }
        }
        if case .drop = verdict { counters.droppedBatches += 1 } else if adopted != nil { counters.adoptedBatches += 1 }
        let isSuspended = !isResuming && promises.suspends(in: context)
        open(Holding(ballot: ballot, isSuspended: isSuspended, predecessor: predecessor), adopting: adopted, now)
    }

    private func open(_ holding: Holding, adopting adopted: OrderedBatch?, _ now: Now) {
        var holding = holding
        promises = nil
        if adopted == nil, abandoned == nil, omits(.openingBatch), !isResuming,
            !context.replica.acceptors.isLost(context.group)
        {
            holding.isClean = true
            self.holding = holding
            return pacing.hasSucceeded()
        }
        let stamp = holding.nextStamp()
        let batch =
            adopted?.exempted(isSuspended: holding.isSuspended) ?? batch(stamp, of: holding, nil, isExempt: true)
        (self.holding, flight) = (holding, Flight([], stamp, batch, isRecorded: true, outcomes: nil))
        send(isRepeat: false, now)
    }

    // MARK: Proposing

    /// Runs the commands that wait, and proposes their batch.
    func run(_ now: Now, _ effects: inout Effects) throws(Stalled) {
        waiting.expire(at: now.monotonic, context)
        guard canRun, let holding else { return }
        if holding.isSuspended { return refuseWaiting(now) }
        // Owners that lack the predecessor are supplied from here.
        if holding.predecessor?.writes.allSatisfy({ context.hasHandled($0.dot) }) == false {
            return giveUp(context.storageTrouble, now)
        }
        let candidates = 0 ..< min(waiting.commands.count, Self.mostCommands)
        var keys = candidates.map { waiting.commands[$0].request.key }
        for place in candidates {
            if let ledger = waiting.ledger(of: waiting.commands[place], in: layout) { keys.append(ledger) }
        }
        try context.pin(keys, &effects)
        var builder = BatchBuilder(context, after: holding.predecessor)
        var (commands, outcomes) = ([OrderedCommand](), Flight.Outcomes())
        var (lost, hasStalled) = ([OrderedCommand](), false)
        // A procedure may stall, so nothing leaves the queue before all have run. Those behind it run too, to have their pages read.
        for place in candidates where !builder.isFull {
            let command = waiting.commands[place]
            let ledger = waiting.ledger(of: command, in: layout)
            guard context.object(command.request.key) != nil, ledger.map({ context.object($0) != nil }) ?? true else {
                lost.append(command)
                continue
            }
            commands.append(command)
            do throws(Stalled) {
                outcomes.append((command.id, try builder.run(command, ledger: ledger, now, &effects)))
            } catch {
                hasStalled = true
            }
        }
        if hasStalled { throw Stalled() }
        waiting.removeFirst(commands.count + lost.count)
        for command in lost { context.end(command, .elsewhere(GroupContext.lostRecord)) }
        guard !commands.isEmpty, let (batch, isRecorded) = seal(builder, isExempt: false) else { return }
        flight = Flight(commands, batch.id, batch, isRecorded: isRecorded, outcomes: outcomes)
        propose(now, &effects)
    }

    /// A majority confirms the refusal, because this owner may have missed the end of the suspension.
    private func refuseWaiting(_ now: Now) {
        guard let (batch, isRecorded) = seal(nil, isExempt: true) else { return }
        let commands = Array(waiting.commands)
        waiting.removeFirst(commands.count)
        flight = Flight(
            commands, batch.id, batch, isRecorded: isRecorded,
            outcomes: commands.map { ($0.id, .failed(Self.suspension)) })
        send(isRepeat: false, now)
    }

    /// A majority has answered, and its objects are merged. So the next attempt mostly needs no test, and plain writers cannot starve it.
    private func withdraw(_ flight: Flight, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        let keys = flight.batch.base.map(\.key) + flight.commands.map(\.request.key)
        try context.pin(keys, &effects)
        guard keys.allSatisfy({ context.object($0) != nil }) else { return giveUp(.corrupt, now) }
        var builder = BatchBuilder(context, after: holding?.predecessor)
        var outcomes = Flight.Outcomes()
        let retest = Retest(after: flight.batch.base, context)
        var (isExempt, overtaken) = (!omits(.exemptRetry), flight.overtaken)
        for command in flight.commands {
            guard overtaken[command.id, default: 0] < Retest.mostTries else {
                outcomes.append((command.id, .failed(Retest.overtaken)))
                continue
            }
            let ledger = waiting.ledger(of: command, in: layout)
            outcomes.append((command.id, try builder.run(command, ledger: ledger, now, &effects)))
            guard let used = builder.used else { continue }
            let isOvertaken = retest.isOvertaken(used)
            if isOvertaken { overtaken[command.id, default: 0] += 1 }
            if isOvertaken || retest.hasNewKeys(used) { isExempt = false }
        }
        guard let (batch, isRecorded) = seal(builder, isExempt: isExempt) else { return }
        flight.overtaken = overtaken
        counters.withdrawnBatches += 1
        if !isExempt { counters.retestedBatches += 1 }
        flight.replace(by: batch, isRecorded: isRecorded, outcomes: outcomes)
        propose(now, &effects)
    }

    /// Replaces a batch that cannot be chosen by an empty one. Its commands are then certainly not applied, and later ones can go on.
    private func bury(_ flight: Flight, _ failure: Failure, _ now: Now) {
        guard let (batch, isRecorded) = seal(nil, isExempt: true) else { return }
        flight.replace(by: batch, isRecorded: isRecorded, outcomes: flight.commands.map { ($0.id, .failed(failure)) })
        send(isRepeat: false, now)
    }

    private func seal(_ builder: BatchBuilder?, isExempt: Bool) -> (OrderedBatch, isRecorded: Bool)? {
        guard let stamp = holding?.nextStamp(), let holding else { return nil }
        let batch = batch(stamp, of: holding, builder, isExempt: isExempt)
        let isRecorded = !batch.writes.isEmpty || !holding.isClean && !omits(.buryingWithdrawn)
        if isRecorded { self.holding?.isClean = false }
        return (batch, isRecorded)
    }

    private func batch(_ id: Stamp, of holding: Holding, _ builder: BatchBuilder?, isExempt: Bool) -> OrderedBatch {
        OrderedBatch(
            id: id, slot: context.slots.firstIndex(of: me) ?? 0, round: view.rounds.current,
            position: builder?.position ?? holding.predecessor?.position ?? 0, isExempt: isExempt,
            isSuspended: holding.isSuspended, predecessor: holding.predecessor, base: builder?.copies.base ?? [],
            writes: builder?.copies.writes ?? [])
    }

    private func propose(_ now: Now, _ effects: inout Effects) {
        guard let flight else { return }
        if omits(.orderedIdentity) || omits(.keepingApart), let dot = flight.lastDot {
            context.replica.writer.spend(upTo: dot, in: context.group)
        }
        if omits(.keepingApart) { _ = try? context.apply(flight.batch, round: flight.batch.round, now, &effects) }
        if omits(.confirmingReads), flight.batch.writes.isEmpty { return choose(flight) }
        send(isRepeat: false, now)
    }

    // MARK: Answers

    func accepted(_ stamp: Stamp, by member: MemberNumber, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        guard let flight, flight.stamp == stamp, context.owners.contains(member) else { return }
        flight.add(member, isAhead: false)
        try count(flight, now, &effects)
    }

    func isAhead(
        _ member: MemberNumber, of stamp: Stamp, _ objects: [KeyedObject], _ now: Now, _ effects: inout Effects
    )
        throws(Stalled)
    {
        guard let flight, flight.stamp == stamp else { return }
        guard try context.merge(member == me ? [] : objects, from: member, now, &effects) else {
            return giveUp(context.storageTrouble, now)
        }
        flight.add(member, isAhead: true)
        try count(flight, now, &effects)
    }

    private func count(_ flight: Flight, _ now: Now, _ effects: inout Effects) throws(Stalled) {
        if flight.accepted.count >= context.majority {
            choose(flight)
        } else if flight.accepted.count + flight.ahead.count >= context.majority {
            try withdraw(flight, now, &effects)
        }
    }

    private func choose(_ flight: Flight) {
        let batch = flight.batch
        (self.flight, refusals) = (nil, [:])
        if !flight.isOpening { holding?.hasServed = true }
        if flight.isOpening, hasCommands { pacing.stopResending() } else { pacing.hasSucceeded() }
        counters.orderedBatches += 1
        counters.orderedCommands += flight.commands.count
        flight.answer(ifChosen: batch.id, by: flight.accepted, context)
        guard flight.isRecorded else { return }
        if !batch.isSuspended { resumingUntil = nil }
        // The dots of a withdrawn attempt are used again, so that the clocks get no gaps.
        if !flight.isOpening, let dot = batch.writes.lazy.map({ $0.lastDot }).max() {
            context.replica.writer.spend(upTo: dot, in: context.group)
        }
        holding?.predecessor = batch.outline
        holding?.isClean = true
        let chosen = OrderingStep.chosen(flight.stamp, batch: batch.id, predecessor: batch.predecessor?.id)
        for owner in context.owners { context.send(chosen, to: owner) }
    }

    func supply(_ keys: [ObjectKey], to member: MemberNumber, for stamp: Stamp, _ effects: inout Effects)
        throws(Stalled)
    {
        guard let flight, flight.stamp == stamp, let objects = try context.export(keys, &effects) else { return }
        context.send(flight.step(supplying: objects), to: member)
    }

    func isUnavailable(_ member: MemberNumber, for ballot: OrderingBallot, _ code: ErrorCode, _ now: Now) {
        guard ballot == self.ballot, promises != nil || flight != nil else { return }
        if member == me, promises?.isOwnPromiseDurable == false {
            // The promise itself may be what the disk is behind with, and each new one would be too.
            return code == .overloaded ? passOnCommands(code) : giveUp(code, now)
        }
        refusals[member] = code
        if let flight, flight.canBeBuried, code == .diskFull || code == .corrupt, ableOwners < context.majority {
            return bury(
                flight,
                Failure(
                    code,
                    "nothing was written: \(view.name(of: member)) has answered \(code), and no majority of the owners can take the write"
                ), now)
        }
        checkReach()
    }

    // MARK: Other holders

    func see(_ ballot: OrderingBallot, _ now: Now) {
        guard highest.map({ $0 < ballot }) ?? true else { return }
        highest = ballot
        guard ballot.member != me || ballot.nonce != view.node.nonce else { return }
        pacing.yield(hasFailed: holding?.hasServed != true && isBusy && self.ballot != nil, now)
        if !omits(.promises) { resign() }
    }

    func isChosen(_ id: Stamp) { if abandoned?.answer(ifChosen: id, by: [], context) == true { takeAbandoned() } }

    /// A batch that is chosen under a later ballot decides the abandoned one, if the two have the same place. If this owner has missed
    /// that place, its own takeover decides: a majority has applied every earlier batch, and has sent the objects of its keys.
    func learn(_ id: Stamp, after predecessor: Stamp?, chosenUnder ballot: OrderingBallot, _ now: Now) {
        // An opening batch is not yet the other owner's turn: its commands follow.
        if ballot.member != me, id.ballot == ballot, id.number > 1 { pacing.otherHasSucceeded(now) }
        isChosen(id)
        if let predecessor { isChosen(predecessor) }
        guard let flight = abandoned, flight.stamp.ballot < ballot else { return }
        let before = flight.batch.predecessor?.id
        let isRival = predecessor == before || id == before
        guard isRival || ballot == holding?.ballot else { return }
        if isRival || !flight.shows(in: context) {
            // It is dropped. Its dots are used again, so that the clocks get no gap.
            abandoned = nil
            return waiting.prepend(flight.takeCommands())
        }
        // Several attempts have the same dots.
        if flight.batchIDs.count == 1 { return isChosen(flight.batch.id) }
        takeAbandoned()?.fail(
            Failure(.ownerLost, "another owner has taken over, and this one has missed what became of the write"),
            context)
    }

    // MARK: Ending a holding

    private func resign() {
        (promises, holding, refusals) = (nil, nil, [:])
        pacing.stopResending()
        guard let flight = flight.take(), !flight.isOpening else { return }
        guard flight.lastDot != nil else { return waiting.prepend(flight.takeCommands()) }
        abandoned = flight
        if flight.commands.isEmpty { takeAbandoned() }
    }

    /// Its dots may be chosen, so no later batch gets them. No batch is made while a flight is abandoned.
    @discardableResult
    private func takeAbandoned() -> Flight? {
        if let dot = abandoned?.lastDot { context.replica.writer.spend(upTo: dot, in: context.group) }
        return abandoned.take()
    }

    /// This owner cannot store what a holder must have.
    private func giveUp(_ code: ErrorCode, _ now: Now) {
        resign()
        pacing.yield(hasFailed: true, now)
        passOnCommands(code)
    }

    private func passOnCommands(_ code: ErrorCode) {
        waiting.endAll(
            .elsewhere(Failure(code, "nothing was written: \(view.name(of: me)) cannot order commands now")), context)
    }

    func reset(_ now: Now) {
        let canHold = context.isOwner && context.replica.service == .serving
        if canHold, omits(.ballotEpochs) { return }
        resign()
        guard !canHold else { return }
        let code: ErrorCode = context.isOwner ? .notInSync : .notOwner
        waiting.endAll(
            .elsewhere(Failure(code, "\(view.name(of: me)) does not order \(context.group) any more")), context)
        takeAbandoned()?.fail(
            Failure(.ownerLost, "\(view.name(of: me)) has ceased to order the key's commands"), context)
    }

    // MARK: Time and silence

    /// Sends the present step to the owners that have not answered it.
    private func send(isRepeat: Bool, _ now: Now) {
        refusals = [:]
        if let flight {
            let step = flight.step()
            for owner in context.owners where !flight.hasAnswered(owner) { context.send(step, to: owner) }
        } else {
            for owner in context.owners { resend(to: owner) }
        }
        pacing.sent(isRepeat: isRepeat, now)
    }

    func resend(to member: MemberNumber) {
        guard context.owners.contains(member) else { return }
        if let flight, !flight.hasAnswered(member) {
            context.send(flight.step(), to: member)
        } else if let promises, !promises.has(member), promises.isOwnPromiseDurable || member == me {
            context.send(.prepare(promises.ballot, keys: promises.keys), to: member)
        }
    }

    func checkTime(_ now: Now) {
        if let until = resumingUntil, until <= now.monotonic { resumingUntil = nil }
        waiting.expire(at: now.monotonic, context)
        let failure = Failure(.timeout, "request timed out: no majority of the owners has confirmed it")
        flight?.fail(failure, context) { $0.deadline <= now.monotonic }
        abandoned?.fail(failure, context) { $0.deadline <= now.monotonic }
        if abandoned?.commands.isEmpty == true { takeAbandoned() }
        guard let due = pacing.resendAt, due <= now.monotonic else { return }
        if let flight, flight.canBeBuried, flight.commands.isEmpty { return bury(flight, failure, now) }
        // A batch that has waited for rounds is refused everywhere. The next holding finds out what became of it.
        if let flight, flight.stamp == flight.batch.id, view.isTooOld(flight.batch.round) { return resign() }
        send(isRepeat: true, now)
    }

    private var ableOwners: Int {
        context.owners.count { flight?.hasAnswered($0) == true || context.isReachable($0) && refusals[$0] == nil }
    }

    /// Without a majority that can answer, no command waits.
    func checkReach() {
        let able = ableOwners
        guard able < context.majority else { return }
        let code = refusals.values.contains(.diskFull) ? ErrorCode.diskFull : .insufficientReplicas
        let text =
            "an ordered command needs \(context.majority) of the key's \(context.group.n) owners, and \(able) can answer"
        waiting.endAll(.failed(Failure(code, text + "; nothing was written")), context)
        flight?.fail(Failure(code, text), context)
        takeAbandoned()?.fail(Failure(code, text), context)
    }
}

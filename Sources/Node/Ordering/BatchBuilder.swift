// Runs commands one after another on copies of their objects, and makes a batch of what they have read and written (Rules,
// section 10, rule 4). A command with an operation id is looked up in the group's ledger first, and its answer is written to the
// ledger in the same batch (rule 14).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// One attempt to run some commands. Their own keys are pinned, and none is lost.
struct BatchBuilder {
    private let context: GroupContext
    let copies: BatchCopies
    private(set) var position: UInt64
    /// The keys that the last command has used; nil unless that was a procedure.
    private(set) var used: [ObjectKey]?
    private var answerBytes = 0

    init(_ context: GroupContext, after predecessor: BatchOutline?) {
        self.context = context
        copies = BatchCopies(context)
        position = predecessor?.position ?? 0
    }

    /// Whether further commands are left to the next batch.
    var isFull: Bool { copies.bytes + answerBytes >= 1 << 20 || copies.dots >= 512 || copies.baseBytes >= 32 << 20 }

    /// - Parameter ledger: the key of the ledger, if the command has an operation id.
    mutating func run(_ command: OrderedCommand, ledger: ObjectKey?, _ now: Now, _ effects: inout Effects)
        throws(Stalled) -> OrderedOutcome
    {
        let (request, view) = (command.request, context.view)
        if let procedure = request.options.procedure { return try run(procedure, of: command, now, &effects) }
        used = nil
        let place = copies.place(of: request.key)
        let before = copies[place]
        let remembering = ledger.flatMap { key in
            request.options.operationID.map { (id: $0, place: copies.place(of: key)) }
        }
        do throws(Failure) {
            if let (id, ledger) = remembering {
                let known = OperationLedger.answer(to: id, of: request.key, in: copies[ledger])
                if let reply = known.flatMap({ try? ClientReply(decoding: $0) }), !context.omits(.rememberingAnswers) {
                    return .answered(reply, object: before)
                }
                try view.checkAge(of: id)
            }
            if view.needsClock(for: request.operation, over: before, command.rule) {
                return .elsewhere(ClusterView.unconfirmedClock)
            }
            let (result, change) = perform(command, over: before, now, &effects)
            if case .other(let other) = change { return OrderedOutcome(other) }
            let reply = reply(result, written: change.run, now)
            var memo = OrderedDraft.unchanged
            if let (id, ledger) = remembering {
                let record = OperationLedger.Record(
                    id: id, key: request.key, answer: reply.encoded(), round: view.rounds.current)
                memo = try remember(record, in: ledger, after: change.run, now, &effects)
                if case .other(let other) = memo { return OrderedOutcome(other) }
            }
            copies.keep(change, at: place)
            if let remembering { copies.keep(memo, at: remembering.place) }
            position = reply.receipt.position ?? position
            return .answered(reply, object: copies[place])
        } catch {
            // These refusals are not remembered, so they must not pass for the command's answer. A holder that is one round behind
            // may still run an id that is too old here.
            return .failed(error)
        }
    }

    private mutating func run(_ procedure: Procedure, of command: OrderedCommand, _ now: Now, _ effects: inout Effects)
        throws(Stalled) -> OrderedOutcome
    {
        let space = BatchSpace(command, copies, context, now)
        let outcome = try space.run(procedure, &effects)
        used = space.used.keys
        switch outcome {
        case .other(let other): return other
        case .answered(let answer, let written):
            let result: ClientResult =
                command.request.operation.isWrite
                ? .stored(context: VersionVector(), object: nil) : .object(CausalObject())
            let receipt = reply(result, written: written.map { DotRun($0) }, now).receipt
            (position, answerBytes) = (receipt.position ?? position, answerBytes + answer.readableBytes)
            return .answered(ClientReply(result: result, receipt: receipt, answer: answer), object: CausalObject())
        }
    }

    private func reply(_ result: ClientResult, written: DotRun?, _ now: Now) -> ClientReply {
        let receipt = Receipt(
            coordinator: context.me, epoch: context.layout.epoch, written: written?.last,
            position: written == nil ? position : context.positions.position(after: position, at: now.wall))
        return ClientReply(result: result, receipt: receipt)
    }

    /// A refusal is a result like any other: it is true of this state only, and needs a majority too.
    private func perform(_ command: OrderedCommand, over object: CausalObject, _ now: Now, _ effects: inout Effects)
        -> (ClientResult, OrderedDraft)
    {
        let request = command.request
        do throws(Failure) {
            let shown = command.rule.shown(object, at: now.wall)
            guard request.operation.isWrite, let operation = try request.operation.resolved(against: shown) else {
                try check(request.options.floor, of: object)
                return (.object(shown), .unchanged)
            }
            // What the client has seen and no majority holds counts as later.
            let actsOn = operation.context.map { seen in
                VersionVector(
                    seen.lastDots.compactMap {
                        let counter = min($0.counter, object.context[$0.replica])
                        return counter > 0 ? Dot($0.replica, counter) : nil
                    })
            }
            var intent = WriteIntent(
                operation, of: request.key, in: context.group, command.rule, actsOn: actsOn, hasReadMajority: true,
                hasFetched: true)
            intent.ttl = context.view.ttl(of: request)
            let change = try copies.draft(intent, over: object, first: copies.nextDot, now, &effects)
            var after = object
            if case .changed(let changed, _, _) = change { after = changed }
            let seen = after.context(forWriterOf: change.run, whoObserved: operation.context ?? VersionVector())
            return (.stored(context: seen, object: nil), change)
        } catch {
            return (.failed(error), .unchanged)
        }
    }

    private func check(_ floor: VersionVector?, of object: CausalObject) throws(Failure) {
        guard let floor else { return }
        let handled = context.replica.store.clocks.handled(of: floor, in: context.group)
        guard floor.lastDots.allSatisfy({ object.context.covers($0) || handled.covers($0) }) else {
            throw Failure(.insufficientReplicas, "no majority of the owners covers the context asked as floor")
        }
    }

    private func remember(
        _ record: OperationLedger.Record, in place: Int, after run: DotRun?, _ now: Now, _ effects: inout Effects
    ) throws(Failure) -> OrderedDraft {
        let (view, ledger) = (context.view, (key: copies.key(at: place), object: copies[place]))
        if view.rounds.wanted <= view.rounds.current, OperationLedger.wantsRound(ledger.object) {
            context.events.append(.roundWanted(view.rounds.current + 1))
        }
        let intent = WriteIntent(
            .update(record.canonicalBytes(), context: nil, id: nil), of: ledger.key, in: context.group,
            view.rule(of: ledger.key), actsOn: nil, hasReadMajority: true, hasFetched: true)
        let time = Now(monotonic: now.monotonic, wall: view.isClockAgreed ? now.wall : WallTime(milliseconds: 0))
        return try copies.draft(intent, over: ledger.object, first: run?.following ?? copies.nextDot, time, &effects)
    }
}

extension OrderedOutcome {
    init(_ other: WriteOutcome) {
        self =
            switch other {
            case .demands(let why, let demands): .demands(why, demands)
            case .elsewhere(let why): .elsewhere(Failure(.notInSync, why))
            case .lacksRoom: .elsewhere(DiskHealth.noRoom)
            case .behind(let observed):
                .failed(
                    Failure(
                        .insufficientReplicas, "no majority of the owners holds what the update rests on (\(observed))")
                )
            case .applied, .answered, .needsWhole:
                preconditionFailure("a draft is never applied, runs no procedure, and has a whole object")
            }
    }
}

extension OrderedDraft {
    fileprivate var run: DotRun? { if case .changed(_, let run, _) = self { run } else { nil } }
}

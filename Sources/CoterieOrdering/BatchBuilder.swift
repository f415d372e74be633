// Runs commands one after another on copies of their objects, and makes a batch of what they have read and written (design,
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

/// One attempt to run some commands. All their keys are pinned, and none is lost.
struct BatchBuilder {
    private struct Copy {
        let key: ObjectKey
        let base: CausalObject
        var object: CausalObject
        var runs: [DotRun] = []
        /// Nil once a change cannot travel as an event.
        var events: [CausalEvent]? = []
    }

    private let context: GroupContext
    private var copies: [Copy] = []
    private var places: [ObjectKey: Int] = [:]
    private var nextDot: Dot
    /// About how many bytes the commands have written, and how many dots.
    private var (bytes, dots) = (0, 0)
    private(set) var position: UInt64

    init(_ context: GroupContext, after predecessor: BatchOutline?) {
        self.context = context
        nextDot = context.replica.writer.nextOrderedDot(in: context.group)
        position = predecessor?.position ?? 0
    }

    /// Whether further commands are left to the next batch.
    var isFull: Bool { bytes >= 1 << 20 || dots >= 512 }

    var base: [OrderedBatch.Base] {
        copies.map { OrderedBatch.Base(key: $0.key, context: $0.base.context, siblings: $0.base.siblings.count) }
    }

    var writes: [OrderedBatch.Write] {
        copies.filter { !$0.runs.isEmpty }.map { copy in
            OrderedBatch.Write(
                key: copy.key, runs: copy.runs, object: copy.events == nil ? copy.object.encoded() : nil,
                events: copy.events?.map { $0.encoded() } ?? [])
        }
    }

    /// - Parameter ledger: the key of the ledger, if the command has an operation id.
    mutating func run(_ command: OrderedCommand, ledger: ObjectKey?, _ now: Now, _ effects: inout Effects)
        -> OrderedOutcome
    {
        let (request, view) = (command.request, context.view)
        let place = copy(of: request.key)
        let before = copies[place].object
        let remembering = ledger.flatMap { key in request.options.operationID.map { (id: $0, place: copy(of: key)) } }
        do throws(Failure) {
            if let (id, ledger) = remembering {
                let known = OperationLedger.answer(to: id, of: request.key, in: copies[ledger].object)
                if let reply = known.flatMap({ try? ClientReply(decoding: $0) }), !context.omits(.rememberingAnswers) {
                    return .answered(reply, object: before)
                }
                try view.checkAge(of: id)
            }
            if request.operation.isWrite, view.needsClock(for: request.operation, over: before, command.rule) {
                return .elsewhere(ClusterView.unconfirmedClock)
            }
            let (result, change) = perform(command, over: before, now, &effects)
            if case .other(let other) = change { return Self.outcome(of: other) }
            let reply = reply(result, written: change.run)
            var memo = OrderedDraft.unchanged
            if let (id, ledger) = remembering {
                let record = OperationLedger.Record(
                    id: id, key: request.key, answer: reply.encoded(), round: view.rounds.current)
                memo = try remember(record, in: copies[ledger], after: change.run, now, &effects)
                if case .other(let other) = memo { return Self.outcome(of: other) }
            }
            keep(change, at: place)
            if let remembering { keep(memo, at: remembering.place) }
            position = reply.receipt.position ?? position
            guard request.options.returnsPrevious else { return .answered(reply, object: copies[place].object) }
            return .answered(reply, object: command.rule.previous(before, foundBy: request.operation, at: now.wall))
        } catch {
            // These refusals are not remembered, so they must not pass for the command's answer. A holder that is one round behind
            // may still run an id that is too old here.
            return .failed(error)
        }
    }

    private mutating func copy(of key: ObjectKey) -> Int {
        if let place = places[key] { return place }
        guard let object = context.object(key) else {
            preconditionFailure("a command is run on the lost record of \(key)")
        }
        places[key] = copies.count
        copies.append(Copy(key: key, base: object, object: object))
        return copies.count - 1
    }

    private func reply(_ result: ClientResult, written: DotRun?) -> ClientReply {
        let receipt = Receipt(
            coordinator: context.me, epoch: context.layout.epoch, written: written?.last,
            position: position + (written == nil ? 0 : 1))
        return ClientReply(result: result, receipt: receipt)
    }

    /// A refusal is a result like any other: it is true of this state only, and needs a majority too.
    private func perform(_ command: OrderedCommand, over object: CausalObject, _ now: Now, _ effects: inout Effects)
        -> (ClientResult, OrderedDraft)
    {
        let request = command.request
        do throws(Failure) {
            let shown = command.rule.shown(object)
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
            let intent = WriteIntent(
                operation, of: request.key, in: context.group, command.rule, actsOn: actsOn, hasReadMajority: true,
                hasFetched: true)
            let change = try draft(intent, over: object, first: nextDot, now, &effects)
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

    private func draft(
        _ intent: WriteIntent, over object: CausalObject, first: Dot, _ now: Now, _ effects: inout Effects
    )
        throws(Failure) -> OrderedDraft
    {
        guard !object.context.covers(first) else {
            context.replica.store.renewIdentity("a context names an ordered write of it that was never made", &effects)
            return .other(.elsewhere("this owner has just taken a new identity"))
        }
        return try context.replica.writer.draft(intent, over: object, first: first, now, &effects)
    }

    private func remember(
        _ record: OperationLedger.Record, in ledger: Copy, after run: DotRun?, _ now: Now, _ effects: inout Effects
    ) throws(Failure) -> OrderedDraft {
        let view = context.view
        if view.rounds.wanted <= view.rounds.current, OperationLedger.wantsRound(ledger.object) {
            context.events.append(.roundWanted(view.rounds.current + 1))
        }
        let intent = WriteIntent(
            .update(record.canonicalBytes(), context: nil, id: nil), of: ledger.key, in: context.group,
            view.rule(of: ledger.key), actsOn: nil, hasReadMajority: true, hasFetched: true)
        let time = Now(monotonic: now.monotonic, wall: view.isClockAgreed ? now.wall : WallTime(milliseconds: 0))
        return try draft(intent, over: ledger.object, first: run.map(Self.dot(after:)) ?? nextDot, time, &effects)
    }

    private static func dot(after run: DotRun) -> Dot { Dot(run.replica, run.last.counter + 1) }

    private mutating func keep(_ change: OrderedDraft, at place: Int) {
        guard case .changed(let object, let run, let event) = change else { return }
        copies[place].object = object
        if let last = copies[place].runs.last, Self.dot(after: last) == run.first {
            copies[place].runs[copies[place].runs.count - 1] = DotRun(last.first, count: last.count + run.count)
        } else {
            copies[place].runs.append(run)
        }
        if let event { copies[place].events?.append(event) } else { copies[place].events = nil }
        bytes += event.map { $0.payloads.reduce(0) { $0 + $1.readableBytes } } ?? object.payloadBytes
        (dots, nextDot) = (dots + run.count, Self.dot(after: run))
    }

    private static func outcome(of other: WriteOutcome) -> OrderedOutcome {
        switch other {
        case .demands(let why, let demands): .demands(why, demands)
        case .elsewhere(let why): .elsewhere(Failure(.notInSync, why))
        case .lacksRoom: .elsewhere(DiskHealth.noRoom)
        case .behind(let observed):
            .failed(
                Failure(.insufficientReplicas, "no majority of the owners holds what the update rests on (\(observed))")
            )
        case .applied: preconditionFailure("a draft is never applied")
        }
    }
}

extension OrderedDraft {
    fileprivate var run: DotRun? { if case .changed(_, let run, _) = self { run } else { nil } }
}

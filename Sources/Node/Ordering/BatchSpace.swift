// Lends a procedure the objects of its group, within a batch.
//
// What must hold: **each object that a procedure has looked at is in the batch's base, and its changes are kept all or not at all.**

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The space of one run of one command's procedure.
final class BatchSpace: ObjectSpace {
    enum Outcome {
        /// `written`: the last dot of its changes.
        case answered(ByteBuffer, written: Dot?)
        case other(OrderedOutcome)
    }

    let terms: SpaceTerms
    /// The keys that the procedure has looked at.
    private(set) var used = KeyList()
    private let command: OrderedCommand
    private let copies: BatchCopies
    private let context: GroupContext
    private let now: Now
    private let bytesBefore: Int
    private var effects = Effects()
    private var refusal: OrderedOutcome?

    init(_ command: OrderedCommand, _ copies: BatchCopies, _ context: GroupContext, _ now: Now) {
        (self.command, self.copies, self.context, self.now, bytesBefore) = (command, copies, context, now, copies.bytes)
        var occasion = Occasion(minter: copies.nextDot.replica, now: now.wall)
        occasion.ranksByClock = context.omits(.orderedRank)
        terms = context.view.terms(of: command.request.key, in: context.group, occasion)
    }

    func run(_ procedure: Procedure, _ all: inout Effects) throws(Stalled) -> Outcome {
        guard let runner = context.view.node.procedures else { return .other(.failed(ClusterView.noProcedures)) }
        let first = copies.nextDot
        var isVoid = true
        swap(&effects, &all)
        copies.begin()
        defer {
            copies.end(undoing: isVoid && !context.omits(.undoingProcedures))
            swap(&effects, &all)
        }
        do throws(ProcedureHalt) {
            let result = try runner.run(procedure, isWrite: command.request.operation.isWrite, in: self)
            isVoid = result.isVoid
            let next = copies.nextDot
            return .answered(
                result.answer, written: isVoid || next == first ? nil : Dot(next.replica, next.counter - 1))
        } catch {
            switch error {
            case .stalled:
                context.counters.stalledProcedures += 1
                throw Stalled()
            case .needsClock: return .other(.elsewhere(ClusterView.unconfirmedClock))
            case .fault(let fault): return .other(.failed(Failure(.badOperation, "\(fault)")))
            case .refused, .needsHolder:
                return .other(refusal ?? .failed(Failure(.internalError, "the procedure has ended without a reason")))
            }
        }
    }

    var nextDot: Dot { copies.nextDot }

    func isBeside(_ key: ObjectKey) -> Bool { context.layout.areTogether(terms.home, key) }

    func load(_ keys: [ObjectKey]) throws(ProcedureHalt) {
        do throws(Stalled) { try context.pin(keys, &effects) } catch { throw .stalled }
    }

    func object(_ key: ObjectKey) throws(ProcedureHalt) -> CausalObject { copies[try place(of: key)] }

    private func place(of key: ObjectKey) throws(ProcedureHalt) -> Int {
        if used.place(of: key) != nil { return copies.place(of: key) }
        // The command's own key has led it to this group, and is pinned.
        if key != terms.home {
            precondition(
                context.layout.partition(for: key) == context.group.partition, "\(key) is not in \(context.group)")
            try load([key])
        }
        guard context.object(key) != nil else { throw refuse(.elsewhere(GroupContext.lostRecord)) }
        let place = copies.place(of: key)
        used.add(key)
        try checkSizeOfBatch()
        return place
    }

    private func checkSizeOfBatch() throws(ProcedureHalt) {
        guard copies.isTooLarge else { return }
        throw refuse(.failed(Failure(.valueTooLarge, "nothing was written: the command uses too much data at once")))
    }

    func apply(_ change: TypeChange, to key: ObjectKey) throws(ProcedureHalt) {
        guard command.request.operation.isWrite else {
            throw refuse(.failed(Failure(.badRequest, "a read may not write")))
        }
        if change.isRepeat { return }
        let place = try place(of: key)
        var intent = WriteIntent(
            .update(ByteBuffer(), context: nil, id: nil), of: key, in: context.group, context.view.rule(of: key),
            actsOn: nil, hasReadMajority: true, hasFetched: true)
        intent.change = change
        let draft: OrderedDraft
        do throws(Failure) {
            draft = try copies.draft(intent, over: copies[place], first: copies.nextDot, now, &effects)
        } catch {
            throw refuse(.failed(error))
        }
        if case .other(let other) = draft { throw refuse(OrderedOutcome(other)) }
        copies.keep(draft, at: place)
        try checkSizeOfBatch()
        guard copies.bytes - bytesBefore > terms.maxBytes else { return }
        let text =
            "nothing was written: the command would write more than \(terms.maxBytes) bytes at once (limits.maxFrameBytes)"
        throw refuse(.failed(Failure(.valueTooLarge, text)))
    }

    private func refuse(_ outcome: OrderedOutcome) -> ProcedureHalt {
        refusal = refusal ?? outcome
        return .refused
    }
}

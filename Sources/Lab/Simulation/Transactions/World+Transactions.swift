// Sessions that make transactions. None is retried: a procedure has no operation id.
//
// What must hold: **once the faults are over, a transaction over all keys is answered.** Another one reads them when the cluster has
// settled, so the order must also explain what is left in the end.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

/// The transactions of a run.
struct Transactions {
    let words: TransactionWords
    var source: TransactionSource
    var log = TransactionLog()
    /// The closing transaction that is under way, and the stage that has asked for it.
    var closing: (record: RecordID, transaction: Transaction, stage: World.Stage)?
    /// The stage whose closing transaction is answered.
    var closed: World.Stage?
    var closeAgainAt: Int64 = 0
    /// The last answer to a closing transaction, if it was a failure.
    var failure: String?
    /// How far each member's store had come when its pages were last listed.
    var listedAt: [UInt64?] = []

    init(_ plan: TransactionPlan, keys: [ObjectKey]) {
        words = TransactionWords(plan: plan, keys: keys)
        source = TransactionSource(plan, keys: keys.count)
    }
}

extension World {
    // MARK: Sessions

    func askTransaction(session index: Int) {
        let (key, kind) = (requests.drawKey(&workloadDraws), requests.drawOperationKind(&workloadDraws))
        if isOfTypeToCome(key) { return think(index, atLeast: 5_000_000) }
        guard let (transaction, version) = transactions?.source.draw(kind, of: key, session: index, &workloadDraws),
            var request = transactions?.words.request(for: transaction, version: version)
        else { return }
        request.options.timeout = plan.workload.timeout
        if transaction.isPlain { request.options.w = workloadDraws.chance(1, in: 6) ? .one : .quorum }
        operationsLeft -= 1
        let record = record(transaction, as: request, by: sessions[index].process)
        send(request, key: key, record, .transaction(transaction), session: index)
    }

    private func record(_ transaction: Transaction, as request: ClientRequest, by process: ProcessNumber) -> RecordID {
        statistics.operations += 1
        let record = history.call(request, by: process, at: Instant(nanoseconds: now))
        transactions?.log.call(record, transaction)
        if trace.isOn { trace.add(now, "--", "command", "\(record) \(transaction)") }
        return record
    }

    func transactionAnswered(_ answer: Answer, _ record: RecordID, _ transaction: Transaction, session index: Int) {
        if case (.ran(let replies), let version)? = complete(record, transaction, answer) {
            transactions?.source.learn(replies, to: transaction, version: version, session: index)
        }
        think(index)
    }

    private func complete(_ record: RecordID, _ transaction: Transaction, _ answer: Answer)
        -> (TransactionResult, version: ByteBuffer?)?
    {
        complete(record, with: answer)
        guard case .reply(let reply) = answer,
            let (result, version) = transactions?.words.result(of: reply, to: transaction)
        else { return nil }
        transactions?.log.complete(record, result)
        if trace.isOn { trace.add(now, "--", "result", "\(record) at \(reply.receipt.position ?? 0): \(result)") }
        if result == .failed { probes.reach(.transactionUndone) }
        if transaction.watched != nil { probes.reach(result == .changed ? .watchBroken : .watchHeld) }
        return (result, version)
    }

    // MARK: After the faults

    /// Asks a transaction over all keys, unless one was answered in this stage. True once that is so.
    func closeTransactions() -> Bool {
        guard let state = transactions, state.closed != stage, !orderingNeedsAnOperator else { return true }
        guard state.closing == nil, now >= state.closeAgainAt, let node = workloadDraws.pick(members),
            let transaction = transactions?.source.closing(writes: stage == .healing, &workloadDraws)
        else { return false }
        var request = state.words.request(for: transaction, version: nil)
        request.options.timeout = plan.bounds.convergenceRead
        let record = record(transaction, as: request, by: nextProcess())
        transactions?.closing = (record, transaction, stage)
        transactions?.closeAgainAt = now + 10 * Self.phaseStep
        callDoor(of: node, as: .closingTransaction(node: node.index)) { [request] in .client($0, request) }
        return false
    }

    func closingTransactionAnswered(_ answer: Answer) {
        guard let (record, transaction, stage) = transactions?.closing.take() else { return }
        if trace.isOn { trace.add(now, "--", "answer", "\(record) \(answer.line)") }
        let isAnswered = complete(record, transaction, answer) != nil
        transactions?.failure = isAnswered ? nil : answer.line
        if isAnswered { transactions?.closed = stage }
    }

    /// What the checkers find. `isMixed`: some key has taken plain writes.
    func checkTransactions() -> [(violation: Violation, isMixed: Bool)] {
        guard let transactions else { return [] }
        let checker = TransactionChecker(transactions.words.keys, in: history, transactions.log, promise: plan.promise)
        let isMixed = checker.isMixed
        let result = checker.check()
        if result.isUndecided { probes.reach(.orderUndecided) }
        return result.violations.map { ($0, isMixed) } + auditPages().map { ($0, false) }
    }
}

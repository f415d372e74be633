// Sessions that make transactions over the keys of one group, as commands or as Lua scripts. None is retried: a procedure has no operation id.
//
// What must hold, beside `TransactionChecker`: **once the faults are over, a transaction over all keys is answered.** Another one reads them
// when the cluster has settled, so the order must also explain what is left in the end.

import CoterieHistory
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workloads `transactions`, `hashes`, `pages` and `scripts`, which differ in their plans.
final class Transactions: Workload {
    let keys: [ObjectKey]
    /// Told of the lists that a transaction has created, and of the node that has answered.
    var readied: ([ObjectKey], MemberNumber) -> Void = { _, _ in }

    private unowned let world: World
    private let requests: RequestSource
    private let sessions: Sessions
    private let words: TransactionWords
    private var source: TransactionSource
    private var log = TransactionLog()
    private var isClosing = false
    /// The stage whose closing transaction is answered.
    private var closed: World.Stage?
    private var closeAgainAt: Int64 = 0
    /// The last answer to a closing transaction, if it was a failure.
    private var failure: String?

    init(_ plan: WorkloadPlan, _ transactions: TransactionPlan, _ draws: SeededGenerator, in world: World) {
        (self.world, requests) = (world, RequestSource(plan: plan, bucketTypes: []))
        keys = requests.keys
        for key in keys + [transactions.doomed] { world.keys.add(key, mayHavePages: true) }
        (words, source) = (
            TransactionWords(plan: transactions, keys: keys), TransactionSource(transactions, keys: keys.count)
        )
        sessions = Sessions(plan, keys: 0, draws, in: world)
        sessions.act = { [unowned self] in act($0) }
    }

    var isDone: Bool { sessions.isDone }

    private func act(_ session: Sessions.Session) {
        let (key, kind) = (requests.drawKey(&sessions.draws), requests.drawOperationKind(&sessions.draws))
        if sessions.isOfTypeToCome(keys[key]) { return sessions.think(session, atLeast: 5_000_000) }
        let (transaction, version) = source.draw(kind, of: key, session: session.number, &sessions.draws)
        var request = words.request(for: transaction, version: version)
        request.options.timeout = sessions.plan.timeout
        if transaction.isPlain { request.options.w = sessions.draws.chance(1, in: 6) ? .one : .quorum }
        sessions.left -= 1
        let record = record(transaction, as: request, by: session.process)
        sessions.send(request, record, by: session) { [self] answer in
            if case (.ran(let replies), let version)? = complete(record, transaction, answer) {
                source.learn(replies, to: transaction, version: version, session: session.number)
            }
            sessions.think(session)
        }
    }

    /// Makes and records a transaction of no session.
    /// - Parameter then: gets no result if the request has failed.
    func run(_ transaction: Transaction, at node: SimulatedNode, then: @escaping (TransactionResult?, Answer) -> Void) {
        var request = words.request(for: transaction, version: nil)
        request.options.timeout = world.plan.bounds.convergenceRead
        let record = record(transaction, as: request, by: world.nextProcess())
        node.ask(request) { [self] in then(complete(record, transaction, $0)?.0, $0) }
    }

    /// Elements that no other transaction inserts.
    func freshElements(_ count: Int) -> [Int] { (0 ..< count).map { _ in source.freshElement() } }

    private func record(_ transaction: Transaction, as request: ClientRequest, by process: ProcessNumber) -> RecordID {
        let record = world.record(request, by: process)
        log.call(record, transaction)
        world.note("command", "\(record) \(transaction)")
        return record
    }

    private func complete(_ record: RecordID, _ transaction: Transaction, _ answer: Answer)
        -> (TransactionResult, version: ByteBuffer?)?
    {
        world.complete(record, with: answer)
        guard let reply = answer.reply, let (result, version) = words.result(of: reply, to: transaction) else {
            return nil
        }
        log.complete(record, result)
        world.note("result", "\(record) at \(reply.receipt.position ?? 0): \(result)")
        if result == .failed { world.probes.reach(.transactionUndone) }
        if transaction.watched != nil { world.probes.reach(result == .changed ? .watchBroken : .watchHeld) }
        if let names = answer.procedure?.readied, !names.isEmpty {
            readied(keys.filter { names.contains($0.key) }, reply.receipt.coordinator)
        }
        return (result, version)
    }

    // MARK: After the faults

    func recover() -> Bool { close() }
    func settle() -> Bool { close() }

    /// Asks a transaction over all keys, unless one was answered in this stage.
    private func close() -> Bool {
        guard closed != world.stage, !world.settling.needsAnOperator else { return true }
        guard !isClosing, world.now >= closeAgainAt, let node = sessions.draws.pick(world.members) else { return false }
        (isClosing, closeAgainAt) = (true, world.now + 10 * World.stageStep)
        let stage = world.stage
        run(source.closing(writes: stage == .healing, &sessions.draws), at: node) { [self] result, answer in
            (isClosing, failure) = (false, result == nil ? answer.line : nil)
            if result != nil { closed = stage }
        }
        return false
    }

    var pending: [Pending] { failure.map { [(.unordered, "no transaction over all keys is answered: \($0)")] } ?? [] }

    func check() -> [Violation] {
        let checker = TransactionChecker(keys, in: world.history, log, promise: world.promise)
        let isMixed = checker.isMixed
        let result = checker.check()
        if result.isUndecided { world.probes.reach(.orderUndecided) }
        // The other checkers look at one key's objects, which a procedure's answer does not show.
        return OrderingLimits.excusing(result.violations, in: world, isMixed: isMixed)
            + world.checkHistory(of: keys, by: [.receipts])
    }
}

extension Answer {
    /// What a Redis procedure has come to.
    var procedure: ProcedureAnswer? {
        failure == nil ? reply?.answer.flatMap { try? ProcedureAnswer(decoding: $0, as: "an answer") } : nil
    }
}

extension ClientRequest {
    /// Redis commands as one ordered procedure, as a listener sends them.
    init(_ procedure: RedisProcedure, at home: ObjectKey, isWrite: Bool, rights: Procedure.Rights = .all) {
        var options = RequestOptions()
        (options.procedure, options.ordered) = (Procedure(procedure.canonicalBytes(), rights: rights), .all)
        let write = RedisOperation.procedure(.conditional).canonicalBytes()
        self.init(key: home, operation: isWrite ? .update(write, context: nil, id: nil) : .get, options: options)
    }

    /// One Redis command of one key, which is its second word.
    init(_ name: String, _ key: ObjectKey, _ rest: String...) {
        let arguments = Arguments([ByteBuffer(string: name), key.key] + rest.map { ByteBuffer(string: $0) })
        self.init(
            RedisProcedure(.commands([arguments])), at: key, isWrite: DataCommand.named(arguments[0])?.isWrite == true)
    }
}

// A transaction is one procedure: its watched keys are compared, and its data commands run, in one ordered batch.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieWire
import NIOCore

/// What a connection has watched and queued.
struct Transaction {
    var isOpen = false
    var queued: [(command: Command, arguments: Arguments)] = []
    /// A command could not be queued.
    var isSpoilt = false
    /// With each key its `KeyVersion`.
    var watched: [ObjectKey: ByteBuffer] = [:]
    /// A `WATCH` has failed. A client that has sent `EXEC` before it has read that error must not run unguarded.
    var hasFailedWatch = false
    /// About the memory of all this.
    var bytes = 0

    static let bytesOfWord = 32
}

extension Command {
    static let transactions: [Command] = [
        .init("MULTI", "", .transactions, [.neverQueues, .endsReadAhead], "Begins a transaction", RESPClient.multi),
        .init(
            "EXEC", "", .transactions, [.neverQueues, .endsReadAhead, .runsAlone], "Runs a transaction", RESPClient.exec
        ),
        .init(
            "DISCARD", "", .transactions, [.neverQueues, .endsReadAhead, .runsAlone], "Drops a transaction",
            RESPClient.discard),
        .init(
            "WATCH", "key ...", .transactions, keys: .all, [.neverQueues, .runsAlone],
            "Makes the next transaction depend on these keys staying as they are", RESPClient.watch),
        .init("UNWATCH", "", .transactions, [.mayQueue, .runsAlone], "Forgets the watched keys", RESPClient.unwatch),
    ]
}

extension RESPClient {
    func multi(_ arguments: Arguments) throws(RESPError) -> Step {
        guard !exchange(&transaction.isOpen, with: true) else { throw .bad("MULTI calls can not be nested") }
        return .answer(.ok)
    }

    func discard(_ arguments: Arguments) throws(RESPError) -> Step {
        guard transaction.isOpen else { throw .bad("DISCARD without MULTI") }
        return try unwatch(arguments)
    }

    func unwatch(_ arguments: Arguments) throws(RESPError) -> Step {
        transaction = Transaction()
        return .answer(.ok)
    }

    func watch(_ arguments: Arguments) throws(RESPError) -> Step {
        guard !transaction.isOpen else { throw .bad("WATCH inside MULTI is not allowed") }
        let hadFailed = exchange(&transaction.hasFailedWatch, with: true)
        let names = Array(arguments.dropFirst(1))
        let keys = names.map(database.key)
        try checkTogether(keys + transaction.watched.keys.prefix(1))
        try hold(arguments)
        return requests.order(RedisProcedure(.versions(names)), at: keys[0], isWrite: false) { answer in
            for case (let key, .bulk(let version)) in zip(keys, answer.replies)
            where self.transaction.watched[key] == nil {
                self.transaction.watched[key] = version.detached
                self.transaction.bytes += version.readableBytes
            }
            self.transaction.hasFailedWatch = hadFailed
            self.renewWatches()
            return .answer(.ok)
        }
    }

    func queue(_ command: Command, _ arguments: Arguments) throws(RESPError) -> Step {
        let wasSpoilt = exchange(&transaction.isSpoilt, with: true)
        try checkRights(command, arguments)
        guard command.data != nil || command.manners.contains(.mayQueue) else {
            throw .bad("\(command.name) is not served within a transaction")
        }
        try hold(arguments)
        transaction.isSpoilt = wasSpoilt
        // A word must not keep all that was received with it in memory.
        if !wasSpoilt { transaction.queued.append((command, Arguments(arguments.words.map(\.detached)))) }
        return .answer(.simple("QUEUED"))
    }

    private func hold(_ arguments: Arguments) throws(RESPError) {
        let bytes = transaction.bytes + arguments.bytes + arguments.count * Transaction.bytesOfWord
        guard bytes <= node.limits.maxFrameBytes else {
            throw .bad("a transaction has at most \(node.limits.maxFrameBytes) bytes (limits.maxFrameBytes)")
        }
        transaction.bytes = bytes
    }

    private func checkTogether(_ keys: [ObjectKey]) throws(RESPError) {
        let layout = node.layout
        guard keys.dropFirst().allSatisfy({ layout.areTogether(keys[0], $0) }) else { throw .crossSlot }
    }

    func exec(_ arguments: Arguments) throws(RESPError) -> Step {
        guard transaction.isOpen || arguments.count > 1 else { throw .bad("EXEC without MULTI") }
        let whole = exchange(&transaction, with: Transaction())
        guard arguments.count == 1 else {
            throw RESPError("EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command")
        }
        guard !whole.isSpoilt else { throw RESPError("EXECABORT Transaction discarded because of previous errors.") }
        guard !whole.hasFailedWatch else { return .answer(.nullArray) }
        let data = whole.queued.filter { $0.command.data != nil }
        let keys = data.flatMap { command, words in command.keys.places(in: words).map { database.key(words[$0]) } }
        let all = keys + whole.watched.keys
        try checkTogether(all)
        guard all.allSatisfy({ $0.prefixes.bucket == database.bucket }) else { throw .crossSlot }
        let finish: @Sendable (ProcedureAnswer) throws(RESPError) -> Step = { (answer) throws(RESPError) in
            guard answer.ending == .done else { return .answer(.nullArray) }
            return try self.announce(answer) { .answer(.array(self.replies(to: whole, data: $0))) }
        }
        if all.isEmpty, !data.contains(where: { $0.command.group == .scripting || $0.command.isWrite }),
            let answer = try requests.evaluate(data.map(\.arguments))
        {
            return try finish(answer)
        }
        let watched = whole.watched.map { RedisPair($0.key.key, $0.value) }.lastOfEach(\.name)
        return try resolveScripts(in: data.map(\.arguments)) { commands in
            self.requests.order(
                RedisProcedure(.commands(commands), watching: watched, seed: self.requests.seed),
                at: all.first ?? self.database.key(ByteBuffer()), isWrite: data.contains { $0.command.isWrite }, finish)
        }
    }

    /// Performs the commands of the connection, and puts their replies among those of the data commands.
    private func replies(to transaction: Transaction, data: [RESPValue]) -> [RESPValue] {
        var data = data[...]
        mayWait = false
        defer { mayWait = true }
        return transaction.queued.map { command, arguments in
            guard command.data == nil, let perform = command.perform else { return data.popFirst() ?? .null }
            do throws(RESPError) {
                switch try perform(self)(arguments) {
                case .answer(let value): return value
                default: throw .bad("\(command.name) is not served within a transaction")
                }
            } catch {
                return .error(error)
            }
        }
    }
}

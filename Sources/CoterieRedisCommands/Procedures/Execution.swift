// One run of a procedure. Every command passes here, also one that a script calls, so this is where its keys are checked.
//
// As in Redis, a command's error leaves what earlier commands have written. Only a fatal error undoes the whole procedure.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// What a command can use beside its keys.
package final class Execution {
    package let keys: Keyspace
    private let rights: Procedure.Rights?
    private let isWrite: Bool
    private let scripts: (any ScriptEngine)?
    private var publications: [Publication] = []
    /// The place of the running command's reply; nil within a script.
    private var reply: Int?
    /// About the bytes of all replies and publications so far.
    private var bytes = 0

    /// So many pages go in one step of a collection.
    private static let pagesAtOnce = 128

    init(_ keys: Keyspace, rights: Procedure.Rights?, isWrite: Bool, scripts: (any ScriptEngine)?) {
        (self.keys, self.rights, self.isWrite, self.scripts) = (keys, rights, isWrite, scripts)
    }

    private var records: Records { keys.records }

    func run(_ procedure: RedisProcedure) throws(RESPError) -> ProcedureAnswer {
        for watch in procedure.watched {
            try check(watch.name, writes: false)
            let earlier = try records.decoding { () throws(TypeFault) in
                try KeyVersion(decoding: watch.value, as: "a version")
            }
            if try KeyVersion(of: watch.name, in: keys).differs(fromEarlier: earlier) {
                return ProcedureAnswer(ending: .changed)
            }
        }
        let replies = try replies(to: procedure.task)
        try keys.closeAll()
        return ProcedureAnswer(replies: replies, readied: keys.readied, publications: publications)
    }

    private func replies(to task: RedisProcedure.Task) throws(RESPError) -> [RESPValue] {
        switch task {
        case .commands(let commands):
            if commands.count > 1 { try prefetch(commands) }
            return try commands.enumerated().map { (place, arguments) throws(RESPError) in
                reply = place
                let value = try answer(arguments, isReadOnly: !isWrite)
                try count(value.length)
                return value
            }
        case .versions(let names): return try names.map(version)
        case .dump:
            let name = records.terms.home.key
            let (version, value) = (try version(of: name), try keys.value(of: name).canonicalBytes())
            try count(value.readableBytes)
            return [version, .bulk(value)]
        case .store(let value):
            try check(records.terms.home.key, writes: true)
            try keys.store(value, as: records.terms.home.key)
            return [.ok]
        case .collect:
            try check(records.terms.home.key, writes: true)
            try collect()
            return []
        }
    }

    private func version(of name: ByteBuffer) throws(RESPError) -> RESPValue {
        try check(name, writes: false)
        return .bulk(try KeyVersion(of: name, in: keys).canonicalBytes())
    }

    /// A procedure is run again after each wait for the disk, so the keys of all its commands are read at once.
    private func prefetch(_ commands: [Arguments]) throws(RESPError) {
        let names = commands.flatMap { arguments in
            ((try? DataCommand.checked(arguments))?.keys.places(in: arguments) ?? []).map { arguments[$0] }
        }
        try records.load(names.map(keys.key).filter(records.space.isBeside))
    }

    private func count(_ more: Int) throws(RESPError) {
        bytes += more
        guard bytes <= records.terms.maxBytes else {
            throw RESPError("ERR the answer would be too long: ask for less (limits.maxFrameBytes)", isFatal: true)
        }
    }

    // MARK: Commands

    /// Throws only fatal errors. Any other is the answer.
    private func answer(_ arguments: Arguments, isReadOnly: Bool) throws(RESPError) -> RESPValue {
        let value: RESPValue
        do throws(RESPError) {
            let command = try DataCommand.checked(arguments)
            if command.isWrite, isReadOnly { throw .bad("Write commands are not allowed from read-only scripts.") }
            let places = command.keys.places(in: arguments)
            for place in places { try check(arguments[place], writes: command.writes(keyAt: place)) }
            if places.count > 1 { try records.load(places.map { keys.key(arguments[$0]) }) }
            value = try command.run(self, arguments)
        } catch {
            if error.isFatal { throw error }
            value = .error(error)
        }
        try keys.closeAll()
        return value
    }

    private func check(_ name: ByteBuffer, writes: Bool) throws(RESPError) {
        guard name.readableBytes <= records.terms.maxKeyBytes else {
            throw .bad("the key has \(name.readableBytes) bytes; at most \(records.terms.maxKeyBytes) are allowed")
        }
        let key = keys.key(name)
        let isHome = key == records.terms.home
        let isAllowed = rights.map { (writes ? $0.writable : $0.readable).contains(where: name.starts) } ?? isHome
        guard isAllowed, isWrite || !writes else {
            let text =
                "NOPERM this user may not \(writes ? "write" : "read") the key '\(String(buffer: name).prefix(64))'"
            throw RESPError(text, isFatal: true)
        }
        guard isHome || records.space.isBeside(key) else { throw .crossSlot }
    }

    /// Answers 0: the listener counts the receivers later.
    package func publish(_ message: ByteBuffer, to channel: ByteBuffer, isSharded: Bool) throws(RESPError) -> RESPValue
    {
        try count(channel.readableBytes + message.readableBytes + RESPValue.framing)
        publications.append(Publication(channel: channel, message: message, isSharded: isSharded, reply: reply))
        return .integer(0)
    }

    /// Runs a script, whose commands are checked as any others are.
    package func run(script source: ByteBuffer, keys names: [ByteBuffer], arguments: [ByteBuffer], isReadOnly: Bool)
        throws(RESPError) -> RESPValue
    {
        guard reply != nil else { throw .bad("This Redis command is not allowed from script") }
        guard let scripts else { throw .bad("this node runs no scripts") }
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        let place = reply.take()
        defer { reply = place }
        let call = ScriptCall(source: source, keys: names, arguments: arguments, seed: keys.random.next())
        return try scripts.run(call) { (words) throws(RESPError) in
            guard let name = words.first, let command = DataCommand.named(name) else {
                throw .bad("Unknown Redis command called from script")
            }
            guard command.words.contains(words.count) else {
                throw .bad("Wrong number of args calling Redis command from script")
            }
            return try answer(Arguments(words), isReadOnly: isReadOnly || !isWrite)
        }
    }

    // MARK: Leftovers

    private func collect() throws(RESPError) {
        let key = records.terms.home
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        guard let (tree, isInUse) = RedisUnion.leftover(in: try records.object(key)) else { return }
        // A tree that names another owner was renamed while a plain write replaced this key.
        let pages = isInUse ? nil : try TreePages(tree, of: key, records)
        try pages?.demolish(atMost: Self.pagesAtOnce)
        let isDone = pages?.root.node.items.isEmpty ?? true
        try records.change(key) { object, _ in RedisUnion.collected(tree, isDone: isDone, in: object) }
    }
}

extension RESPError {
    package static let crossSlot = Self(
        "CROSSSLOT Keys in request don't hash to the same slot: give the keys one {tag}, or use one of the databases 1 to 15",
        isFatal: true)
}

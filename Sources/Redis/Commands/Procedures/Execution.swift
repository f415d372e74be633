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
    private var audience: ScriptAudience?
    /// A script has published to a channel whose audience is not known, so this run does not count.
    private var lacksAudience = false
    private var countsLookups = false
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
        (audience, countsLookups) = (procedure.audience, procedure.countsLookups)
        for watch in procedure.watched {
            try check(watch.name, writes: false)
            let earlier = try records.decoding { () throws(TypeFault) in
                try KeyVersion(decoding: watch.value, as: "a version")
            }
            if try KeyVersion(of: watch.name, in: keys).differs(fromEarlier: earlier) {
                return ProcedureAnswer(ending: .changed)
            }
        }
        do throws(RESPError) {
            let replies = try replies(to: procedure.task)
            try keys.closeAll()
            if !lacksAudience {
                return ProcedureAnswer(
                    replies: replies, readied: keys.readied, publications: publications, lookups: keys.lookups)
            }
        } catch {
            // The error may come of a count that was only assumed.
            guard lacksAudience, records.halt == nil else { throw error }
        }
        let channels = publications.filter { $0.reply == nil }.map {
            Publication(channel: $0.channel, message: ByteBuffer(), isSharded: $0.isSharded, reply: nil)
        }
        return ProcedureAnswer(ending: .needsAudience, publications: channels)
    }

    private func replies(to task: RedisProcedure.Task) throws(RESPError) -> [RESPValue] {
        switch task {
        case .commands(let commands):
            if commands.count > 1 {
                records.limitTime()
                try prefetch(commands)
            }
            return try commands.enumerated().map { (place, arguments) throws(RESPError) in
                reply = place
                try records.checkTime()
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
        case .draft(let step):
            try check(records.terms.home.key, writes: true)
            return [try Draft.perform(step, in: keys)]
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
            if command.mayTakeLong { records.limitTime() }
            let looksUp = countsLookups && !command.isWrite && command.group != .scripting
            if looksUp { keys.awaitedLookups = places.map { arguments[$0] }[...] }
            defer { if looksUp { keys.awaitedLookups = [] } }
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

    /// The listener sends the message once the procedure is applied. Outside of a script it also replaces the reply by its count.
    package func publish(_ message: ByteBuffer, to channel: ByteBuffer, isSharded: Bool) throws(RESPError) -> RESPValue
    {
        try count(channel.readableBytes + message.readableBytes + RESPValue.framing)
        let known = reply == nil ? try receivers(of: message, to: channel, isSharded: isSharded) : 0
        publications.append(Publication(channel: channel, message: message, isSharded: isSharded, reply: reply))
        return .integer(known)
    }

    /// Of a script's message. Assumes none where the audience is not known, so that one run finds all channels.
    private func receivers(of message: ByteBuffer, to channel: ByteBuffer, isSharded: Bool) throws(RESPError) -> Int64 {
        let terms = records.terms
        try Publication.check(
            channel: channel, message: message, within: (terms.maxKeyBytes, terms.maxValueBytes, terms.maxBytes))
        guard audience?.writable.contains(where: channel.starts) != false else {
            throw .forbids("publish", toChannel: channel)
        }
        if let known = audience?.receivers(of: channel, isSharded: isSharded) { return known }
        lacksAudience = true
        return 0
    }

    /// Runs a script, whose commands are checked as any others are.
    package func run(script source: ByteBuffer, keys names: [ByteBuffer], arguments: [ByteBuffer], isReadOnly: Bool)
        throws(RESPError) -> RESPValue
    {
        guard let scripts else { throw .bad("this node runs no scripts") }
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        let place = reply.take()
        defer { reply = place }
        var call = ScriptCall(source: source, keys: names, arguments: arguments, seed: keys.random.next())
        call.timeUsed = try records.checkTime()
        return try scripts.run(call) { (words) throws(RESPError) in
            let called = Arguments(words)
            guard let command = DataCommand.named(words[0]), command.group != .scripting else {
                let staysInDatabase =
                    called.word(0) == "SELECT" && words.count == 2 && words[1].wholeNumber == Int64(keys.database)
                guard staysInDatabase else { throw Refused.error(inScript: called) }
                return .ok
            }
            guard command.words.contains(words.count) else {
                throw .bad("Wrong number of args calling Redis command from script: '\(command.name)'")
            }
            return try answer(called, isReadOnly: isReadOnly || !isWrite)
        }
    }

    // MARK: Leftovers

    private func collect() throws(RESPError) {
        let key = records.terms.home
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        if let change = RedisUnion.takingHiddenTrees(of: try records.object(key)) {
            try records.change(key) { _, _ in change }
        }
        for (tree, isInUse) in RedisUnion.leftovers(in: try records.object(key)) {
            if try !Draft.isLeased(tree, records) { return try collect(tree, of: key, isInUse: isInUse) }
        }
    }

    private func collect(_ tree: UInt64, of key: ObjectKey, isInUse: Bool) throws(RESPError) {
        try Draft.endLease(of: tree, records)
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

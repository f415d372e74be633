// What a listener asks of the node that performs a command, and what it gets back. Neither is ever stored.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// The body of a `Procedure`. Its keys are in the bucket of the request's key.
package struct RedisProcedure: Sendable {
    package enum Task: Sendable {
        /// Runs them in order, and answers for each.
        case commands([Arguments])
        /// Answers with the `KeyVersion` of each key, as a string.
        case versions([ByteBuffer])
        /// Answers with the `KeyVersion` and the `RedisValue` of the request's key, as two strings.
        case dump
        /// Replaces the request's key, and answers OK.
        case store(RedisValue)
        /// Replaces the request's key with a collection that is too large for one request.
        case draft(DraftStep)
        /// Removes some pages that the request's key has given up.
        case collect
    }

    package var task: Task
    /// Names with their `KeyVersion`. If one has changed, nothing is done.
    package var watched: [RedisPair]
    package var seed: UInt64
    /// Whether the answer is to have `lookups`.
    package var countsLookups = false
    /// Nil until a script has asked for it.
    package var audience: ScriptAudience?

    package init(_ task: Task, watching watched: [RedisPair] = [], seed: UInt64 = 0) {
        (self.task, self.watched, self.seed) = (task, watched, seed)
    }
}

/// A message of `PUBLISH` or `SPUBLISH` within a transaction or a script. The listener sends it once the procedure is applied.
package struct Publication: Hashable, Sendable {
    package let channel: ByteBuffer
    package let message: ByteBuffer
    package let isSharded: Bool
    /// Which reply stands for the number of receivers; nil within a script.
    package let reply: Int?
}

/// What a `RedisProcedure` came to.
package struct ProcedureAnswer: Hashable, Sendable {
    package enum Ending: UInt8, Sendable {
        case done = 0
        /// A watched key has changed.
        case changed = 1
        /// The only reply is an error, and nothing is applied.
        case failed = 2
        /// Nothing is applied: only an ordered command can do this.
        case needsHolder = 3
        /// Nothing is applied: a script publishes to the channels of `publications`, and needs their `ScriptAudience`.
        case needsAudience = 4
    }

    package var ending = Ending.done
    package var replies: [RESPValue] = []
    /// The names of lists and sorted sets that were created.
    package var readied: [ByteBuffer] = []
    package var publications: [Publication] = []
    /// Whether a plain read could not have answered.
    package var hasUsedPages = false
    package var lookups = Lookups()
}

/// How many keys the reading commands have found, and how many they have not.
package struct Lookups: Hashable, Sendable {
    package var hits: UInt64 = 0
    package var misses: UInt64 = 0
}

extension Arguments: Canonical {
    package func append(to out: inout ByteBuffer) { words.append(to: &out) }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(try [ByteBuffer](from: &reader))
        guard count > 0 else { throw reader.fault("a command has no name") }
    }
}

extension RedisProcedure: Canonical {
    package func append(to out: inout ByteBuffer) {
        func write(_ kind: UInt8, _ rest: (some Canonical)?) {
            out.writeInteger(kind)
            rest?.append(to: &out)
        }
        switch task {
        case .commands(let commands): write(1, commands)
        case .versions(let names): write(2, names)
        case .dump: write(3, nil as Bool?)
        case .store(let value): write(4, value)
        case .collect: write(5, nil as Bool?)
        case .draft(let step): write(6, step)
        }
        watched.append(to: &out)
        seed.append(to: &out)
        guard countsLookups || audience != nil else { return }
        countsLookups.append(to: &out)
        audience.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        let task: Task =
            switch try reader.byte("task") {
            case 1: .commands(try [Arguments](from: &reader))
            case 2: .versions(try [ByteBuffer](from: &reader))
            case 3: .dump
            case 4: .store(try RedisValue(from: &reader))
            case 5: .collect
            case 6: .draft(try DraftStep(from: &reader))
            case let other: throw reader.fault("there is no task \(other)")
            }
        self.init(task, watching: try [RedisPair](from: &reader), seed: try UInt64(from: &reader))
        guard reader.remaining > 0 else { return }
        (countsLookups, audience) = (try Bool(from: &reader), try ScriptAudience?(from: &reader))
    }
}

extension Publication: Canonical {
    package func append(to out: inout ByteBuffer) {
        channel.append(to: &out)
        message.append(to: &out)
        isSharded.append(to: &out)
        reply.map(Int64.init).append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(
            channel: try ByteBuffer(from: &reader), message: try ByteBuffer(from: &reader),
            isSharded: try Bool(from: &reader),
            reply: try Int64?(from: &reader).map(Int.init))
    }
}

extension ProcedureAnswer: Canonical {
    package func append(to out: inout ByteBuffer) {
        out.writeInteger(ending.rawValue)
        replies.append(to: &out)
        readied.append(to: &out)
        publications.append(to: &out)
        hasUsedPages.append(to: &out)
        guard lookups != Lookups() else { return }
        lookups.hits.append(to: &out)
        lookups.misses.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        guard let ending = Ending(rawValue: try reader.byte("ending")) else { throw reader.fault("no such ending") }
        self.init(
            ending: ending, replies: try [RESPValue](from: &reader), readied: try [ByteBuffer](from: &reader),
            publications: try [Publication](from: &reader), hasUsedPages: try Bool(from: &reader))
        guard reader.remaining > 0 else { return }
        lookups = Lookups(hits: try UInt64(from: &reader), misses: try UInt64(from: &reader))
    }
}

// A command that needs keys and nothing of its connection. It is written once, and serves direct calls, transactions and scripts.

import CoteriePrimitives
import CoterieRedisTypes
import NIOCore

/// One row of the table. A class: each request takes it in hand.
package final class DataCommand: Sendable {
    /// What a plain read must fetch for a command that only reads. In a projection, all other elements look absent.
    package enum Need: Sendable {
        case whole
        /// Whether the key is there, as what, until when, and a string's length.
        case outline
        /// The elements that the words from the third on name.
        case named
        /// The same, and of their values only the lengths.
        case namedLengths
        /// Only the holder can run it.
        case holder
    }

    package enum Access: Sendable {
        case reads(Need)
        /// With these arguments, how the write travels where it is not ordered; nil: it is always ordered. A plain write may make one
        /// change of one key.
        case writes(@Sendable (Arguments) -> RedisOperation.Route?)

        package static let reads = Self.reads(.whole)
        package static let writes = Self.writes { _ in nil }
        package static func writes(plainly route: RedisOperation.Route) -> Self { .writes { _ in route } }
    }

    /// What becomes of it if its keys are in several slots.
    package enum AcrossSlots: Sendable {
        case refused
        /// It runs once for each key, with the words that follow the key. Numbers are added up.
        case keyByKey
        /// Each key is read by itself, the listener runs the command, and the destination is replaced, if there is one.
        case gathered
        /// The same, and the command reads its destination.
        case gatheredWithDestination
    }

    package typealias Run = @Sendable (Execution, Arguments) throws(RESPError) -> RESPValue

    package let name: String
    /// What follows the name, for people.
    package let syntax: String
    /// How many words it has, with its name.
    package let words: ClosedRange<Int>
    package let group: CommandGroup
    package let keys: KeyPlaces
    package let access: Access
    /// The place of the only key that it writes; nil if a write writes all its keys.
    package let destination: Int?
    package let acrossSlots: AcrossSlots
    /// Whether these arguments make it set a TTL.
    package let setsTTL: (@Sendable (Arguments) -> Bool)?
    /// The place of a blocking command's timeout, from the end where it is negative. `run` itself never waits: it answers nil instead.
    package let timeout: Int?
    package let summary: String
    /// Its work grows with its collections, however short its words and its answer are. So its time is limited, as a script's is.
    let mayTakeLong: Bool
    let run: Run

    init(
        _ name: String, _ syntax: String, _ group: CommandGroup, _ access: Access, keys: KeyPlaces = .first,
        destination: Int? = nil, acrossSlots: AcrossSlots = .refused, setsTTL: (@Sendable (Arguments) -> Bool)? = nil,
        timeout: Int? = nil, _ summary: String, _ run: @escaping Run
    ) {
        (self.name, self.syntax, self.group, self.access, self.keys) = (name, syntax, group, access, keys)
        (self.destination, self.acrossSlots, self.setsTTL, self.timeout) = (destination, acrossSlots, setsTTL, timeout)
        (self.summary, self.run, words) = (summary, run, wordCounts(of: syntax))
        let combines = (group == .set || group == .sortedSet) && acrossSlots != .refused
        let removesMany = name == "LTRIM" || name == "LREM" || name.hasPrefix("ZREMRANGE")
        mayTakeLong = combines || removesMany || group == .scripting
    }

    /// A command that uses only its keys.
    static func onKeys(
        _ name: String, _ syntax: String, _ group: CommandGroup, _ access: Access, keys: KeyPlaces = .first,
        destination: Int? = nil, acrossSlots: AcrossSlots = .refused, setsTTL: (@Sendable (Arguments) -> Bool)? = nil,
        timeout: Int? = nil, _ summary: String,
        _ run: @escaping @Sendable (Keyspace, Arguments) throws(RESPError) -> RESPValue
    ) -> DataCommand {
        DataCommand(
            name, syntax, group, access, keys: keys, destination: destination, acrossSlots: acrossSlots,
            setsTTL: setsTTL, timeout: timeout, summary
        ) { (execution, arguments) throws(RESPError) in try run(execution.keys, arguments) }
    }

    package var isWrite: Bool { if case .writes = access { true } else { false } }

    package func writes(keyAt place: Int) -> Bool { isWrite && (destination == nil || destination == place) }

    /// Nil for a read, and for a write that is always ordered.
    package func route(_ arguments: Arguments) -> RedisOperation.Route? {
        if case .writes(let route) = access { route(arguments) } else { nil }
    }
}

extension DataCommand {
    private static let byName = Dictionary(uniqueKeysWithValues: all.map { (Word($0.name), $0) })

    package static func named(_ name: ByteBuffer) -> DataCommand? { byName[Word(name)] }

    /// The command of these words, if they are as many as it takes.
    static func checked(_ arguments: Arguments) throws(RESPError) -> DataCommand {
        guard let command = named(arguments[0]) else { throw .bad("unknown command '\(arguments.text(0).prefix(64))'") }
        guard command.words.contains(arguments.count) else { throw .wrongCount(for: command.name) }
        return command
    }
}

// The listener's table: the commands of a connection, and a row for each `DataCommand`. The dispatcher, COMMAND and the manual come from it.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// One command. A class: each request takes it in hand, and it has a dozen parts.
final class Command: Sendable {
    /// How a command stands to the others of its connection.
    struct Manners: OptionSet, Sendable {
        let rawValue: UInt8

        /// It waits for all earlier commands, and all later ones wait for it.
        static let runsAlone = Self(rawValue: 1)
        /// It may change how later commands are read, so none is read ahead of it.
        static let endsReadAhead = Self(rawValue: 2)
        static let needsNoLogin = Self(rawValue: 4)
        /// A transaction may hold it. It is then performed after the transaction's data commands, and must answer at once.
        static let mayQueue = Self(rawValue: 8)
        /// It is performed at once, also within a transaction.
        static let neverQueues = Self(rawValue: 16)
    }

    typealias Perform = @Sendable (RESPClient) -> (Arguments) throws(RESPError) -> Step

    let name: String
    /// What follows the name, for people.
    let syntax: String
    /// How many words it has, with its name.
    let words: ClosedRange<Int>
    let group: CommandGroup
    let keys: KeyPlaces
    let isWrite: Bool
    let manners: Manners
    /// The data command of the same name, which transactions run.
    let data: DataCommand?
    let summary: String
    /// Nil: the data command is run as any other.
    let perform: Perform?

    init(
        _ name: String, _ syntax: String, _ group: CommandGroup, keys: KeyPlaces = .none, writes: Bool = false,
        _ manners: Manners = [], _ summary: String, _ perform: @escaping Perform
    ) {
        (self.name, self.syntax, self.group, self.keys, isWrite) = (name, syntax, group, keys, writes)
        (self.manners, self.summary, self.perform, words, data) = (
            manners, summary, perform, wordCounts(of: syntax), nil
        )
    }

    /// - Parameter perform: what the listener does around the data command.
    init(_ data: DataCommand, _ manners: Manners = [], _ perform: Perform? = nil) {
        (name, syntax, group, keys, isWrite) = (data.name, data.syntax, data.group, data.keys, data.isWrite)
        (self.manners, summary, self.perform, words, self.data) = (manners, data.summary, perform, data.words, data)
    }

    var needsLogin: Bool { !manners.contains(.needsNoLogin) }

    /// It may wait for an element or for copies, for as long as its client says.
    var waitsForOthers: Bool { data.map { $0.timeout != nil } ?? name.hasPrefix("WAIT") }

    /// `PUBLISH` or `SPUBLISH`.
    var publishes: Bool { group == .pubsub && data != nil }

    /// As Redis counts: negative where there may be more.
    var arity: Int { words.upperBound == .max ? -words.lowerBound : words.lowerBound }
}

extension Command {
    private static let ofListener = listing + transactions + scripts + messages + connection + server + cluster + own

    static let all =
        DataCommand.all.filter { data in !ofListener.contains { $0.name == data.name } }.map { Command($0) }
        + ofListener

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { (Word($0.name), $0) })

    static func named(_ name: ByteBuffer) -> Command? { byName[Word(name)] }
}

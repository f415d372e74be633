// Counts the commands of one connection, and finds the slow ones. A command's time runs from its beginning to its answer, so unlike in Redis it includes
// the wait for other nodes.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import DequeModule
import NIOCore
import Synchronization

/// The commands in progress, as the slow log would show them.
struct CommandTimer: ~Copyable {
    enum Timed {
        case command(Command, Arguments, began: NIODeadline)
        /// These two are one request each, whose receipt tells the time. No clock is read for them.
        case get(ObjectKey)
        case set(ObjectKey)
    }

    /// By ticket, from `first` on; nil for one that is answered or not timed.
    private var running = UniqueDeque<Timed?>()
    private var first: Ticket = 0

    @inline(__always)
    mutating func begin(_ timed: consuming Timed, _ ticket: Ticket) {
        if running.isEmpty { first = ticket }
        while running.count < Int(ticket - first) { running.append(nil) }
        running.append(timed)
    }

    @inline(__always)
    mutating func end(
        _ ticket: Ticket, with answer: RESPValue, of client: RESPClient, now: @autoclosure () -> NIODeadline
    ) {
        let usage = client.statistics.usage
        if case .error(let error) = answer { usage.add(error) }
        guard ticket >= first, ticket - first < running.count, let timed = running[Int(ticket - first)].take() else {
            return
        }
        while !running.isEmpty, case .none = running[0] {
            _ = running.removeFirst()
            first += 1
        }
        let duration =
            switch timed {
            case .command(_, _, let began): TimeSpan(nanoseconds: (now() - began).nanoseconds)
            case .get, .set: client.lastReceipt?.duration ?? .zero
            }
        switch timed {
        case .get:
            if case .bulk = answer { usage.hits.wrappingAdd(1, ordering: .relaxed) }
            if case .null = answer { usage.misses.wrappingAdd(1, ordering: .relaxed) }
            usage.add(answer, after: duration, to: usage.ofGet)
        case .set: usage.add(answer, after: duration, to: usage.ofSet)
        case .command(let command, _, _):
            // These are meant to wait.
            if let calls = usage.calls(of: command) {
                usage.add(answer, after: command.waitsForOthers ? .zero : duration, to: calls)
            }
            if command.waitsForOthers { return }
        }
        if duration >= client.loop.settings.slowCommand { Self.log(timed, duration, of: client) }
    }

    private static func log(_ timed: Timed, _ duration: TimeSpan, of client: RESPClient) {
        let words: [ByteBuffer]
        switch timed {
        case .get(let key): words = [ByteBuffer(string: "GET"), key.key]
        case .set(let key): words = [ByteBuffer(string: "SET"), key.key]
        case .command(let command, let arguments, _):
            words = mayHavePasswords.contains(command.name) ? [arguments[0]] : arguments.words
        }
        let session = client.node.session
        client.statistics.slowLog.add(
            SlowLog.Entry(
                time: client.node.now, duration: duration, words: SlowLog.truncated(words), user: session.user,
                address: session.address, clientName: client.name))
    }

    private static let mayHavePasswords: Set = ["AUTH", "HELLO", "ACL", "CONFIG"]
}

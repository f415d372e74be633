// What a client's words come to, before anything is done about them.

import CoterieGateway
import CoteriePrimitives
import NIOCore

/// One command of a pipeline, read and waiting for its turn.
enum Turn: ~Copyable {
    case command(Command, Arguments, Reach)
    case get(ObjectKey)
    /// Of a short value, without options.
    case set(ObjectKey, ByteBuffer)
    /// It is answered with this.
    case answer(RESPValue)
    /// And nothing behind it is looked at.
    case end(RESPError)

    /// - Parameters:
    ///   - words: one at least.
    ///   - roster: is told the key of a command that has one.
    init(_ words: consuming [ByteBuffer], _ roster: borrowing Roster) {
        let (count, named) = (words.count, Command.named(words[0]))
        var arguments = Arguments(words)
        guard let command = named else {
            self =
                Self.isBrowser(arguments)
                ? .end(.bad("this is no HTTP server")) : .answer(.error(Refused.error(for: arguments)))
            return
        }
        if !command.words.contains(count) {
            self = .answer(.error(.bad("wrong number of arguments for '\(command.name.lowercased())' command")))
        } else if count > Self.mostKeys, command.hasManyKeys {
            self = .answer(
                .error(.bad("too many keys for '\(command.name.lowercased())' command: at most \(Self.mostKeys) words"))
            )
        } else {
            let reach = command.reach(of: &arguments)
            if let key = arguments.key { roster.expect(key, isWrite: command.isWrite) }
            self = .command(command, arguments, reach)
        }
    }

    /// Of a command that names many keys: each is a request of its own, and others wait until all have begun.
    private static let mostKeys = 65_536

    /// A page that makes its reader's browser speak to this port could otherwise give commands in the lines behind these.
    private static func isBrowser(_ arguments: Arguments) -> Bool { ["POST", "HOST:"].contains(arguments.word(0)) }
}

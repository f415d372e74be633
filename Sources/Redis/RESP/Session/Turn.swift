// What a client's words come to, before anything is done about them.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// One command of a pipeline, read and waiting for its turn.
enum Turn: ~Copyable {
    case command(Command, Arguments)
    case get(ObjectKey)
    /// Without options, and with the encoded assignment of a short value.
    case set(ObjectKey, ByteBuffer)
    /// It is answered with this.
    case answer(RESPValue)
    /// And nothing behind it is looked at.
    case end(RESPError)

    /// - Parameter words: one at least.
    init(_ words: [ByteBuffer], as named: Command?) {
        let (count, arguments) = (words.count, Arguments(words))
        guard let command = named else {
            self =
                Self.isBrowser(arguments)
                ? .end(.bad("this is no HTTP server")) : .answer(.error(Refused.error(for: arguments)))
            return
        }
        // An `EXEC` ends its transaction in any case.
        if !command.words.contains(count), command.name != "EXEC" {
            self = .answer(.error(.wrongCount(for: command.name)))
        } else if count > Self.mostKeys,
            command.keys.last < 0 || command.keys.places(in: arguments).count > Self.mostKeys
        {
            self = .answer(
                .error(.bad("too many keys for '\(command.name.lowercased())' command: at most \(Self.mostKeys) words"))
            )
        } else {
            self = .command(command, arguments)
        }
    }

    /// Of a command that names many keys: each is a request of its own, and others wait until all have begun.
    private static let mostKeys = 65_536

    /// A page that makes its reader's browser speak to this port could otherwise give commands in the lines behind these.
    private static func isBrowser(_ arguments: Arguments) -> Bool { ["POST", "HOST:"].contains(arguments.word(0)) }
}

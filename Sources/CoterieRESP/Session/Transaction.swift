// Transactions are not served, but clients send `MULTI`, their commands and `EXEC` before they read any answer. To refuse `MULTI` alone
// would leave the commands to run. So the connection goes through the states that it would in Redis, keeps nothing, and refuses `EXEC`
// as Redis refuses one that it cannot run.

import NIOCore

/// Whether a connection is between `MULTI` and its end.
struct Transaction {
    private(set) var isOpen = false

    /// The answer to a command that is not to be run; nil for one that takes its usual way.
    mutating func answer(to words: [ByteBuffer]) -> RESPValue? {
        let name = Word(words[0])
        switch name {
        case "EXEC" where words.count > 1:
            isOpen = false
            return Self.aborted("wrong number of arguments for 'exec' command")
        case "MULTI" where words.count > 1, "DISCARD" where words.count > 1:
            return .error(.bad("wrong number of arguments for '\(String(buffer: words[0]).lowercased())' command"))
        case "MULTI": return exchange(&isOpen, with: true) ? .error(.bad("MULTI calls can not be nested")) : .ok
        case "DISCARD": return exchange(&isOpen, with: false) ? .ok : .error(.bad("DISCARD without MULTI"))
        case "EXEC":
            guard exchange(&isOpen, with: false) else { return .error(.bad("EXEC without MULTI")) }
            return Self.aborted("MULTI is not served: send the commands without a transaction")
        case "RESET" where words.count == 1:
            isOpen = false
            return nil
        default:
            // What is refused anyway keeps its own error.
            guard isOpen, name != "QUIT", Command.named(words[0])?.words.contains(words.count) == true else {
                return nil
            }
            return .simple("QUEUED")
        }
    }

    private static func aborted(_ reason: String) -> RESPValue {
        .error(RESPError("EXECABORT Transaction discarded because of: \(reason)"))
    }
}

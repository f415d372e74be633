// Commands that set a TTL need a clock that a majority of the members confirms. All other commands begin without one.

import CoterieGateway
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Runs a command; one that sets a TTL, once the clock is confirmed. A node that has just started holds a read back until it has
    /// heard the other members' time, so a read of the key serves as the wait.
    func dispatch(_ command: Command, _ arguments: Arguments) throws(RESPError) -> Step {
        try checkRights(command, arguments)
        guard let setsTTL = command.setsTTL, !node.isClockAgreed, setsTTL(arguments) else {
            return try command.perform(self)(arguments)
        }
        return .ask(reading(arguments[1], .outline)) { (_) throws(RESPError) in
            guard self.node.isClockAgreed else { throw .unconfirmedClock }
            return try command.perform(self)(arguments)
        }
    }
}

extension RESPError {
    static let unconfirmedClock = Self(
        "TRYAGAIN the command involves a TTL, and a majority of the members has not confirmed this node's clock")
}

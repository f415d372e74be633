// Commands that involve a TTL need a clock that a majority of the members confirms. All other commands go on without one.

import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Runs a command that computes a deadline once the clock is confirmed. A node that has just started holds a read back until it has
    /// heard the other members' time, so the read serves as the wait.
    func awaitClock(
        _ arguments: Arguments, then command: @escaping @Sendable () throws(RESPError) -> Step
    ) -> Step {
        .ask(reading(arguments[1], .outline)) { (_) throws(RESPError) in
            guard self.node.isClockAgreed else { throw .unconfirmedClock }
            return try command()
        }
    }
}

extension RESPError {
    static let unconfirmedClock = Self(
        "TRYAGAIN the command involves a TTL, and a majority of the members has not confirmed this node's clock")
}

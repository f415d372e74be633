// Memory that a command keeps for longer than it runs.

import CoterieRedisCommands
import CoterieTransport

extension ClientHold {
    /// Counts bytes among those that clients hold, or refuses them. `addResults` gives them back.
    func take(_ bytes: Int) throws(RESPError) {
        guard !addResults(bytes) else { return }
        addResults(-bytes)
        throw RESPError("TRYAGAIN clients hold too much together (limits.maxHeldBytes)")
    }
}

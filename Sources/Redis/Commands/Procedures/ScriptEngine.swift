// What runs scripts. The interpreter is a C library, so the commands know only this much of it.

import CoteriePrimitives
import NIOCore

/// One call of a script.
package struct ScriptCall {
    package let source: ByteBuffer
    package let keys: [ByteBuffer]
    package let arguments: [ByteBuffer]
    /// Seeds `math.random`. A script may be run several times before one run counts.
    package let seed: UInt64
    /// What its transaction has taken so far. That counts against the script's limit.
    package var timeUsed = TimeSpan.zero

    package init(source: ByteBuffer, keys: [ByteBuffer], arguments: [ByteBuffer], seed: UInt64) {
        (self.source, self.keys, self.arguments, self.seed) = (source, keys, arguments, seed)
    }
}

/// Confined to one thread.
package protocol ScriptEngine: AnyObject {
    /// The script's answer, which may be an error. What the script has written before such an error stays, as in Redis.
    /// - Parameter command: performs `redis.call`, given the command's name and arguments.
    /// - Throws: a fatal error: one of `command`, or that a limit has stopped the script.
    func run(_ call: ScriptCall, command: ([ByteBuffer]) throws(RESPError) -> RESPValue) throws(RESPError) -> RESPValue
}

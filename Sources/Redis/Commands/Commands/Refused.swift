// Commands of Redis that are not served, or not in a script, with the reasons.

import CoteriePrimitives
import NIOCore

/// Why some commands cannot be had.
package struct Refused: Sendable {
    package let reason: String
    package let names: [String]

    package static let all = [
        Refused(
            reason: "there are no streams here: use a list or a sorted set",
            names: [
                "XADD", "XRANGE", "XREVRANGE", "XLEN", "XREAD", "XREADGROUP", "XACK", "XAUTOCLAIM", "XCLAIM", "XDEL",
                "XGROUP",
                "XINFO", "XPENDING", "XSETID", "XTRIM",
            ]),
        Refused(
            reason: "there are no geospatial indexes here",
            names: [
                "GEOADD", "GEODIST", "GEOHASH", "GEOPOS", "GEORADIUS", "GEORADIUS_RO", "GEOSEARCH", "GEOSEARCHSTORE",
            ]),
        Refused(reason: "there are no functions here: use EVAL", names: ["FUNCTION", "FCALL", "FCALL_RO"]),
        Refused(reason: "there are no modules here", names: ["MODULE"]),
        Refused(reason: "no node sees all commands", names: ["MONITOR"]),
        Refused(reason: "every node is a primary: see 'coterie cluster'", names: ["REPLICAOF", "SLAVEOF", "FAILOVER"]),
        Refused(reason: "there are no snapshots here: see 'coterie backup'", names: ["SAVE", "BGSAVE", "LASTSAVE"]),
    ]

    /// The commands that only a listener performs, and scripts themselves.
    package static let inScripts = [
        Refused(
            reason: "a script runs at the owner of its keys, and sees no other keys",
            names: ["SCAN", "KEYS", "RANDOMKEY", "DBSIZE", "FLUSHDB", "FLUSHALL", "SELECT", "COTERIE.EXPLAIN"]),
        Refused(
            reason: "a script runs at the owner of its keys, and cannot ask the nodes",
            names: ["INFO", "PUBSUB", "CLUSTER", "CONFIG", "SLOWLOG", "COMMAND", "WAIT", "WAITAOF"]),
        Refused(
            reason: "a script is one atomic command already",
            names: [
                "MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH", "EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "SCRIPT",
                "COTERIE.GET", "COTERIE.PUT",
            ]),
        Refused(
            reason: "a script has no connection",
            names: [
                "HELLO", "AUTH", "ACL", "CLIENT", "QUIT", "RESET", "READONLY", "READWRITE", "ASKING", "SUBSCRIBE",
                "UNSUBSCRIBE", "PSUBSCRIBE", "PUNSUBSCRIBE", "SSUBSCRIBE", "SUNSUBSCRIBE", "COTERIE.OPT",
                "COTERIE.RECEIPT",
            ]),
    ]

    private static let reasons = byName(all)
    private static let reasonsInScripts = byName(all + inScripts)

    private static func byName(_ table: [Refused]) -> [Word: String] {
        Dictionary(uniqueKeysWithValues: table.flatMap { refused in refused.names.map { (Word($0), refused.reason) } })
    }

    /// Why a script cannot call a command. The text begins as in Redis.
    static func error(inScript arguments: Arguments) -> RESPError {
        let name = arguments.text(0).prefix(64)
        guard let reason = reasonsInScripts[arguments.word(0)] else {
            return .bad("Unknown Redis command called from script: '\(name)'")
        }
        return .bad("This Redis command is not allowed from script: '\(name)' (\(reason))")
    }

    /// Why a command is not served, in the words that Redis' clients look for.
    package static func error(for arguments: Arguments) -> RESPError {
        let name = String(arguments.text(0).prefix(64))
        if let reason = reasons[arguments.word(0)] { return .bad("\(name) is not served: \(reason)") }
        let words = arguments.dropFirst(1).prefix(3).map { "'\(String(buffer: $0).prefix(64))'" }
        return .bad("unknown command '\(name)', with args beginning with: " + words.joined(separator: " "))
    }
}

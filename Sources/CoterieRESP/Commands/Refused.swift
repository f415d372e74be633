// Commands of Redis that are not served, with the reason where it lies in what this store is.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// Why some commands cannot be had.
struct Refused: Sendable {
    let reason: String
    let names: [String]

    static let all = [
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

    private static let reasons = Dictionary(
        uniqueKeysWithValues: all.flatMap { refused in refused.names.map { (Word($0), refused.reason) } })

    /// Why a command is not served, in the words that Redis' clients look for.
    static func error(for arguments: Arguments) -> RESPError {
        let name = String(arguments.text(0).prefix(64))
        if let reason = reasons[arguments.word(0)] { return .bad("\(name) is not served: \(reason)") }
        let words = arguments.dropFirst(1).prefix(3).map { "'\(String(buffer: $0).prefix(64))'" }
        return .bad("unknown command '\(name)', with args beginning with: " + words.joined(separator: " "))
    }
}

// Commands of Redis that are not served, with the reason where it lies in what this store is.

import CoteriePrimitives
import NIOCore

/// Why some commands cannot be had.
struct Refused: Sendable {
    let reason: String
    let names: [String]

    static let all = [
        Refused(
            reason: "commands are ordered one key at a time, and a transaction needs several at once",
            names: ["MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH", "MSETNX"]),
        Refused(
            reason: "there is no script interpreter here",
            names: ["EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "SCRIPT", "FUNCTION", "FCALL", "FCALL_RO"]),
        Refused(
            reason: "to wait for others needs one queue of those who wait, and there is none here",
            names: [
                "BLPOP", "BRPOP", "BRPOPLPUSH", "BLMOVE", "BLMPOP", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "XREAD",
                "XREADGROUP",
            ]),
        Refused(
            reason: "messages are not kept here, nor passed on between nodes",
            names: [
                "SUBSCRIBE", "UNSUBSCRIBE", "PSUBSCRIBE", "PUNSUBSCRIBE", "PUBLISH", "PUBSUB", "SSUBSCRIBE",
                "SUNSUBSCRIBE",
                "SPUBLISH", "MONITOR",
            ]),
        Refused(
            reason: "there are no lists or streams here: use a sorted set",
            names: [
                "LPUSH", "RPUSH", "LPUSHX", "RPUSHX", "LPOP", "RPOP", "LLEN", "LRANGE", "LINDEX", "LSET", "LREM",
                "LTRIM",
                "LINSERT", "LPOS", "LMOVE", "LMPOP", "RPOPLPUSH", "XADD", "XRANGE", "XLEN",
            ]),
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

// Sets. Their draws, scans and combinations are with those of the other families.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Sets {
    static let commands: [DataCommand] = [
        .onKeys("SADD", "key member ...", .set, .writes(plainly: .addition), "Adds members") {
            (keys, arguments) throws(RESPError) in
            .count(try keys.set(arguments[1]).put(arguments.dropFirst(2).map { RedisPair($0, ByteBuffer()) }))
        },
        .onKeys("SREM", "key member ...", .set, .writes(plainly: .conditional), "Removes members") {
            (keys, arguments) throws(RESPError) in
            .count(try keys.set(arguments[1]).remove(Array(arguments.dropFirst(2))))
        },
        .onKeys("SMEMBERS", "key", .set, .reads, "All members") { (keys, arguments) throws(RESPError) in
            .set(try keys.set(arguments[1]).all().map { .bulk($0.name) })
        },
        .onKeys("SISMEMBER", "key member", .set, .reads(.named), "Whether a member exists") {
            (keys, arguments) throws(RESPError) in
            .flag(try keys.set(arguments[1]).value(of: arguments[2]) != nil)
        },
        .onKeys("SMISMEMBER", "key member ...", .set, .reads(.named), "Which of the members exist") {
            (keys, arguments) throws(RESPError) in
            .array(try keys.set(arguments[1]).values(of: Array(arguments.dropFirst(2))).map { .flag($0 != nil) })
        },
        .onKeys("SCARD", "key", .set, .reads, "The number of members") { (keys, arguments) throws(RESPError) in
            .count(try keys.set(arguments[1]).count)
        },
        .onKeys(
            "SMOVE", "source destination member", .set, .writes, keys: .firstTwo, "Moves a member to another set", smove
        ),
    ]

    private static func smove(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard try keys.has(arguments[1]) else { return .flag(false) }
        let (source, destination, member) = (try keys.set(arguments[1]), try keys.set(arguments[2]), arguments[3])
        guard try source.value(of: member) != nil else { return .flag(false) }
        if source !== destination {
            // Only the addition can be refused.
            try destination.put([RedisPair(member, ByteBuffer())])
            try source.remove([member])
        }
        return .flag(true)
    }
}

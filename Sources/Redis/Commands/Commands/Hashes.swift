// Hashes. Their increments, draws and scans are with those of the other families.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Hashes {
    static let commands: [DataCommand] = [
        .onKeys("HSET", "key field value ...", .hash, .writes(plainly: .addition), "Assigns fields", hset),
        .onKeys("HMSET", "key field value ...", .hash, .writes(plainly: .addition), "The same as HSET", hmset),
        .onKeys(
            "HSETNX", "key field value", .hash, .writes(plainly: .conditional), "Assigns a field if it is absent",
            hsetnx),
        .onKeys("HDEL", "key field ...", .hash, .writes(plainly: .conditional), "Removes fields") {
            (keys, arguments) throws(RESPError) in
            .count(try keys.hash(arguments[1]).remove(Array(arguments.dropFirst(2))))
        },
        .onKeys("HGET", "key field", .hash, .reads(.named), "The value of a field") {
            (keys, arguments) throws(RESPError) in
            .bulkOrNull(try keys.hash(arguments[1]).value(of: arguments[2]))
        },
        .onKeys("HMGET", "key field ...", .hash, .reads(.named), "The values of several fields") {
            (keys, arguments) throws(RESPError) in
            .array(try keys.hash(arguments[1]).values(of: Array(arguments.dropFirst(2))).map(RESPValue.bulkOrNull))
        },
        .onKeys("HEXISTS", "key field", .hash, .reads(.namedLengths), "Whether a field exists") {
            (keys, arguments) throws(RESPError) in
            .flag(try keys.hash(arguments[1]).length(of: arguments[2]) != nil)
        },
        .onKeys("HSTRLEN", "key field", .hash, .reads(.namedLengths), "The length of a field's value") {
            (keys, arguments) throws(RESPError) in
            .count(try keys.hash(arguments[1]).length(of: arguments[2]) ?? 0)
        },
        .onKeys("HLEN", "key", .hash, .reads, "The number of fields") { (keys, arguments) throws(RESPError) in
            .count(try keys.hash(arguments[1]).count)
        },
        .onKeys("HGETALL", "key", .hash, .reads, "All fields and their values") { (keys, arguments) throws(RESPError) in
            .map(try keys.hash(arguments[1]).all().flatMap { [RESPValue.bulk($0.name), .bulk($0.value)] })
        },
        .onKeys("HKEYS", "key", .hash, .reads, "All fields") { (keys, arguments) throws(RESPError) in
            .array(try keys.hash(arguments[1]).all().map { .bulk($0.name) })
        },
        .onKeys("HVALS", "key", .hash, .reads, "All values") { (keys, arguments) throws(RESPError) in
            .array(try keys.hash(arguments[1]).all().map { .bulk($0.value) })
        },
    ]

    private static func hset(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let pairs = try arguments.pairs(from: 2)
        return .count(try keys.hash(arguments[1]).put(pairs))
    }

    private static func hmset(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        _ = try hset(keys, arguments)
        return .ok
    }

    private static func hsetnx(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let hash = try keys.hash(arguments[1])
        guard try hash.value(of: arguments[2]) == nil else { return .flag(false) }
        return .count(try hash.put([RedisPair(arguments[2], arguments[3])]))
    }
}

// What can be done with a key of any type.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Keys {
    static let commands: [DataCommand] = [
        .onKeys(
            "DEL", "key ...", .generic, .writes(plainly: .conditional), keys: .all, acrossSlots: .keyByKey,
            "Removes keys", del),
        .onKeys(
            "UNLINK", "key ...", .generic, .writes(plainly: .conditional), keys: .all, acrossSlots: .keyByKey,
            "The same as DEL", del),
        .onKeys(
            "EXISTS", "key ...", .generic, .reads(.outline), keys: .all, acrossSlots: .gathered,
            "How many of the keys exist", exists),
        .onKeys(
            "TOUCH", "key ...", .generic, .reads(.outline), keys: .all, acrossSlots: .gathered, "The same as EXISTS",
            exists),
        .onKeys("TYPE", "key", .generic, .reads(.outline), "The type of a key", type),
        .onKeys("RENAME", "key newkey", .generic, .writes, keys: .firstTwo, "Moves a key in place of another", rename),
        .onKeys(
            "RENAMENX", "key newkey", .generic, .writes, keys: .firstTwo, "Moves a key if the new name is free",
            renamenx),
        .onKeys(
            "COPY", "source destination [DB index] [REPLACE]", .generic, .writes, keys: .firstTwo, destination: 2,
            acrossSlots: .gatheredWithDestination, "Copies a key within its database", copy),
    ]

    private static func del(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .count(try arguments.dropFirst(1).count(where: keys.remove))
    }

    private static func exists(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .count(try arguments.dropFirst(1).count(where: keys.has))
    }

    private static func type(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .simple(try keys.family(of: arguments[1])?.typeName ?? "none")
    }

    private static func rename(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard try keys.has(arguments[1]) else { throw .noSuchKey }
        try keys.rename(arguments[1], to: arguments[2])
        return .ok
    }

    private static func renamenx(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard try keys.has(arguments[1]) else { throw .noSuchKey }
        if try keys.has(arguments[2]) { return .flag(false) }
        try keys.rename(arguments[1], to: arguments[2])
        return .flag(true)
    }

    private static func copy(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (source, destination) = (arguments[1], arguments[2])
        var (replaces, database) = (false, keys.database)
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "REPLACE": replaces = true
            case "DB": database = Int(try reader.whole())
            default: throw .syntax
            }
            guard (0 ..< 16).contains(database) else { throw .bad("DB index is out of range") }
        }
        guard database == keys.database else {
            throw .bad("COPY to another database is not supported: databases lie in different partitions")
        }
        guard source != destination else { throw .bad("source and destination objects are the same") }
        guard try keys.has(source) else { return .flag(false) }
        if !replaces, try keys.has(destination) { return .flag(false) }
        try keys.store(keys.value(of: source), as: destination)
        return .flag(true)
    }
}

extension RedisFamily {
    /// As `TYPE` answers. A HyperLogLog is a string to Redis' clients.
    package var typeName: String {
        switch self {
        case .string, .sketch: "string"
        case .hash: "hash"
        case .set: "set"
        case .sortedSet: "zset"
        case .list: "list"
        }
    }
}

extension RESPError {
    static let noSuchKey = bad("no such key")
}

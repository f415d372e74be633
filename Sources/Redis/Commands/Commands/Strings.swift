// Strings: reading them, assigning them, and changing parts of them.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Strings {
    static let commands: [DataCommand] = [
        .onKeys("GET", "key", .string, .reads, "The value of a string", get),
        .onKeys(
            "SET", "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL]", .string,
            .writes { SetOptions.areOnlyTTL($0) ? .assignment : .conditional },
            setsTTL: { SetOptions.giveTime($0, from: 3) }, "Assigns a string, whatever the key was", set),
        .onKeys(
            "SETNX", "key value", .string, .writes(plainly: .conditional), "Assigns a string if the key is absent",
            setnx),
        setex("SETEX", "seconds", .seconds), setex("PSETEX", "milliseconds", .milliseconds),
        .onKeys(
            "GETSET", "key value", .string, .writes(plainly: .conditional), "Assigns a string and returns the old one",
            getset),
        .onKeys("GETDEL", "key", .string, .writes(plainly: .conditional), "Returns a string and removes it", getdel),
        .onKeys(
            "GETEX", "key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST]", .string,
            .writes(plainly: .conditional),
            setsTTL: { SetOptions.giveTime($0, from: 2) }, "Returns a string and sets its TTL", getex),
        .onKeys(
            "MGET", "key ...", .string, .reads, keys: .all, acrossSlots: .gathered, "The values of several strings",
            mget),
        .onKeys(
            "MSET", "key value ...", .string, .writes { $0.count == 3 ? .assignment : .conditional }, keys: .everyOther,
            acrossSlots: .keyByKey, "Assigns several strings", mset),
        .onKeys(
            "MSETNX", "key value ...", .string, .writes, keys: .everyOther,
            "Assigns several strings if all keys are absent", msetnx),
        .onKeys("STRLEN", "key", .string, .reads(.outline), "The length of a string", strlen),
        .onKeys("APPEND", "key value", .string, .writes(plainly: .conditional), "Adds to the end of a string", append),
        .onKeys("GETRANGE", "key start end", .string, .reads, "A part of a string", getrange),
        .onKeys("SUBSTR", "key start end", .string, .reads, "The same as GETRANGE", getrange),
        .onKeys(
            "SETRANGE", "key offset value", .string, .writes(plainly: .conditional), "Overwrites a part of a string",
            setrange),
    ]

    private static func get(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .bulkOrNull(try keys.string(arguments[1]))
    }

    private static func set(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (name, options) = (arguments[1], try SetOptions(ofSet: arguments))
        let lifetime = try options.lifetime(keys, arguments)
        let old = options.returnsOld ? RESPValue.bulkOrNull(try keys.string(name)) : nil
        if let mustExist = options.mustExist, try keys.has(name) != mustExist { return old ?? .null }
        try keys.assign(arguments[2], to: name, lifetime)
        return old ?? .ok
    }

    private static func setnx(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        if try keys.has(arguments[1]) { return .flag(false) }
        try keys.assign(arguments[2], to: arguments[1])
        return .flag(true)
    }

    private static func setex(_ name: String, _ time: String, _ unit: TimeUnit) -> DataCommand {
        .onKeys(
            name, "key \(time) value", .string, .writes(plainly: .assignment), setsTTL: { _ in true },
            "Assigns a string with a TTL"
        ) {
            (keys, arguments) throws(RESPError) in
            try keys.assign(arguments[3], to: arguments[1], .until(unit.deadline(positive: arguments, at: 2, keys)))
            return .ok
        }
    }

    private static func getset(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let old = try keys.string(arguments[1])
        try keys.assign(arguments[2], to: arguments[1])
        return .bulkOrNull(old)
    }

    private static func getdel(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard let old = try keys.string(arguments[1]) else { return .null }
        try keys.remove(arguments[1])
        return .bulk(old)
    }

    private static func getex(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let options = try SetOptions(ofGetEx: arguments)
        guard let value = try keys.string(arguments[1]) else { return .null }
        switch try options.lifetime(keys, arguments) {
        case .kept: break
        case .forEver: try keys.setDeadline(nil, of: arguments[1])
        case .until(let deadline): try keys.setDeadline(deadline, of: arguments[1])
        }
        return .bulk(value)
    }

    // MARK: Several keys

    private static func mget(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .array(
            try arguments.dropFirst(1).map { (name) throws(RESPError) -> RESPValue in
                do throws(RESPError) { return .bulkOrNull(try keys.string(name)) } catch {
                    guard error == .wrongType else { throw error }
                    return .null
                }
            })
    }

    private static func mset(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        try assign(arguments.pairs(from: 1), keys)
        return .ok
    }

    private static func msetnx(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let pairs = try arguments.pairs(from: 1)
        for pair in pairs where try keys.has(pair.name) { return .flag(false) }
        try assign(pairs, keys)
        return .flag(true)
    }

    private static func assign(_ pairs: [RedisPair], _ keys: Keyspace) throws(RESPError) {
        for pair in pairs { try keys.check(length: pair.value.readableBytes) }
        for pair in pairs.lastOfEach(\.name) { try keys.assign(pair.value, to: pair.name) }
    }

    // MARK: Parts

    private static func strlen(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .count(try keys.length(ofString: arguments[1]))
    }

    private static func append(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        var text = try keys.string(arguments[1]) ?? ByteBuffer()
        text.writeImmutableBuffer(arguments[2])
        try keys.assign(text, to: arguments[1], .kept)
        return .count(text.readableBytes)
    }

    private static func getrange(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (start, end) = (try arguments.index(2), try arguments.index(3))
        guard let text = try keys.string(arguments[1]), !(start < 0 && start > end) else { return .bulk(ByteBuffer()) }
        let range = Range(inStringFrom: start, through: end, of: text.readableBytes)
        return .bulk(text.getSlice(at: text.readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer())
    }

    private static func setrange(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (offset, part) = (try arguments.index(2), arguments[3])
        guard offset >= 0 else { throw .bad("offset is out of range") }
        let old = try keys.string(arguments[1])
        guard part.readableBytes > 0 else { return .count(old?.readableBytes ?? 0) }
        var text = try keys.padded(old, toHold: part.readableBytes, at: offset)
        text.setBuffer(part, at: text.readerIndex + offset)
        try keys.assign(text, to: arguments[1], .kept)
        return .count(text.readableBytes)
    }
}

extension Keyspace {
    /// The string, with zeros behind it as far as these bytes need. Too long a one is refused before it is made.
    func padded(_ text: ByteBuffer?, toHold count: Int, at offset: Int) throws(RESPError) -> ByteBuffer {
        var text = text ?? ByteBuffer()
        if offset <= text.readableBytes - count { return text }
        try check(length: min(offset, .max - count) + count)
        guard offset <= RedisUnion.longestString - count else { throw RESPError(RedisUnion.Refusal.tooLong) }
        text.writeRepeatingByte(0, count: offset + count - text.readableBytes)
        return text
    }
}

// Adding to the number that a string or a field holds. Fractions are exact decimals (`RedisNumber`).

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Increments {
    static let commands: [DataCommand] = [
        .onKeys("INCR", "key", .string, access, "Adds 1") { (keys, arguments) throws(RESPError) in
            try add(1, to: arguments[1], keys)
        },
        .onKeys("DECR", "key", .string, access, "Subtracts 1") { (keys, arguments) throws(RESPError) in
            try add(-1, to: arguments[1], keys)
        },
        .onKeys("INCRBY", "key increment", .string, access, "Adds an integer", incrby),
        .onKeys("DECRBY", "key decrement", .string, access, "Subtracts an integer", decrby),
        .onKeys("INCRBYFLOAT", "key increment", .string, access, "Adds a number", incrbyfloat),
        .onKeys("HINCRBY", "key field increment", .hash, access, "Adds an integer to a field", hincrby),
        .onKeys("HINCRBYFLOAT", "key field increment", .hash, access, "Adds a number to a field", hincrbyfloat),
    ]

    private static let access = DataCommand.Access.writes(plainly: .conditional)
    private static let overflow = RESPError(RedisUnion.Refusal.overflow)
    private static let notNumber = RESPError(RedisUnion.Refusal.notNumber)
    private static let infiniteSum = RESPError.bad("increment would produce NaN or Infinity")

    private static func incrby(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        try add(arguments.whole(2), to: arguments[1], keys)
    }

    private static func decrby(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let amount = try arguments.whole(2)
        guard amount != .min else { throw .bad("decrement would overflow") }
        return try add(-amount, to: arguments[1], keys)
    }

    private static func add(_ amount: Int64, to name: ByteBuffer, _ keys: Keyspace) throws(RESPError) -> RESPValue {
        let sum = try sum(keys.string(name), amount, or: RESPError(RedisUnion.Refusal.notWhole))
        try keys.assign(ByteBuffer(string: "\(sum)"), to: name, adding: RedisNumber(amount))
        return .integer(sum)
    }

    private static func hincrby(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let (amount, hash) = (try arguments.whole(3), try keys.hash(arguments[1]))
        let sum = try sum(hash.value(of: arguments[2]), amount, or: .bad("hash value is not an integer"))
        try hash.put(ByteBuffer(string: "\(sum)"), in: arguments[2], adding: RedisNumber(amount))
        return .integer(sum)
    }

    private static func sum(_ text: ByteBuffer?, _ amount: Int64, or notWhole: @autoclosure () -> RESPError)
        throws(RESPError) -> Int64
    {
        guard let text else { return amount }
        guard let (sum, isBeyond) = text.wholeNumber?.addingReportingOverflow(amount) else { throw notWhole() }
        if isBeyond { throw overflow }
        return sum
    }

    // MARK: Fractions

    private static func incrbyfloat(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let old = try keys.string(arguments[1])
        let amount = try number(
            arguments[2], or: notNumber, ifInfinite: old.map(isNumber) ?? true ? infiniteSum : notNumber)
        let sum = try sum(old, amount, or: notNumber)
        try keys.assign(sum, to: arguments[1], adding: amount)
        return .bulk(sum)
    }

    private static func hincrbyfloat(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let amount = try number(arguments[3], or: notNumber, ifInfinite: .bad("value is NaN or Infinity"))
        let hash = try keys.hash(arguments[1])
        let sum = try sum(hash.value(of: arguments[2]), amount, or: .bad("hash value is not a float"))
        try hash.put(sum, in: arguments[2], adding: amount)
        return .bulk(sum)
    }

    private static func sum(_ text: ByteBuffer?, _ amount: RedisNumber, or complaint: RESPError) throws(RESPError)
        -> ByteBuffer
    {
        guard let text else { return ByteBuffer(string: amount.description) }
        guard let sum = try number(text, or: complaint, ifInfinite: infiniteSum).adding(amount) else { throw overflow }
        return ByteBuffer(string: sum.description)
    }

    private static func isNumber(_ text: ByteBuffer) -> Bool { Double(redisText: text) != nil }

    private static func number(
        _ text: ByteBuffer, or complaint: RESPError, ifInfinite: @autoclosure () -> RESPError
    ) throws(RESPError) -> RedisNumber {
        if let number = RedisNumber(text) { return number }
        throw Double(redisText: text)?.isInfinite == true ? ifInfinite() : complaint
    }
}

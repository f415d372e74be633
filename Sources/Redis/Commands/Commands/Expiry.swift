// Setting and reading the time at which a key expires.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// How a command states a time.
struct TimeUnit {
    let length: Int64
    let isAbsolute: Bool

    static let seconds = Self(length: 1_000, isAbsolute: false)
    static let milliseconds = Self(length: 1, isAbsolute: false)
    static let unixSeconds = Self(length: 1_000, isAbsolute: true)
    static let unixMilliseconds = Self(length: 1, isAbsolute: true)
}

extension TimeUnit {
    init?(_ option: Word) {
        switch option {
        case "EX": self = .seconds
        case "PX": self = .milliseconds
        case "EXAT": self = .unixSeconds
        case "PXAT": self = .unixMilliseconds
        default: return nil
        }
    }

    func deadline(_ arguments: Arguments, at place: Int, _ keys: Keyspace) throws(RESPError) -> WallTime {
        let (span, isTooLong) = try arguments.whole(place).multipliedReportingOverflow(by: length)
        let (end, isBeyond) = span.addingReportingOverflow(try origin(keys))
        guard !isTooLong, !isBeyond else { throw Self.invalid(arguments) }
        return WallTime(milliseconds: end)
    }

    /// The commands that assign a string take no time below 1.
    func deadline(positive arguments: Arguments, at place: Int, _ keys: Keyspace) throws(RESPError) -> WallTime {
        guard try arguments.whole(place) > 0 else { throw Self.invalid(arguments) }
        return try deadline(arguments, at: place, keys)
    }

    /// Rounded to the nearest unit.
    fileprivate func number(of deadline: WallTime, _ keys: Keyspace) throws(RESPError) -> Int64 {
        let (whole, rest) = (deadline.milliseconds - (try origin(keys))).quotientAndRemainder(dividingBy: length)
        return 2 * rest >= length ? whole + 1 : whole
    }

    private func origin(_ keys: Keyspace) throws(RESPError) -> Int64 { isAbsolute ? 0 : try keys.now().milliseconds }

    private static func invalid(_ arguments: Arguments) -> RESPError {
        .bad("invalid expire time in '\(arguments.text(0).lowercased())' command")
    }
}

enum Expiry {
    static let commands: [DataCommand] = [
        expire("EXPIRE", "seconds", .seconds), expire("PEXPIRE", "milliseconds", .milliseconds),
        expire("EXPIREAT", "time-seconds", .unixSeconds), expire("PEXPIREAT", "time-milliseconds", .unixMilliseconds),
        ttl("TTL", .seconds, "A key's TTL in seconds"), ttl("PTTL", .milliseconds, "A key's TTL in milliseconds"),
        ttl("EXPIRETIME", .unixSeconds, "When a key expires, in seconds"),
        ttl("PEXPIRETIME", .unixMilliseconds, "When a key expires, in milliseconds"),
        .onKeys("PERSIST", "key", .generic, .writes(plainly: .conditional), "Removes a key's TTL", persist),
    ]

    private static func expire(_ name: String, _ time: String, _ unit: TimeUnit) -> DataCommand {
        .onKeys(
            name, "key \(time) [NX|XX|GT|LT]", .generic, .writes(plainly: .conditional), setsTTL: { _ in true },
            unit.isAbsolute ? "Sets when a key expires" : "Sets a key's TTL"
        ) { (keys, arguments) throws(RESPError) in
            let (name, rule) = (arguments[1], try rule(arguments))
            let deadline = try unit.deadline(arguments, at: 2, keys)
            guard try keys.has(name), rule.allows(deadline: deadline, over: try keys.deadline(of: name)) else {
                return .flag(false)
            }
            try keys.setDeadline(deadline, of: name)
            return .flag(true)
        }
    }

    private static func rule(_ arguments: Arguments) throws(RESPError) -> RedisOperation.Guard {
        var rule: RedisOperation.Guard = []
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            guard let next = RedisOperation.Guard(option) else {
                throw .bad("Unsupported option \(reader.text.prefix(128))")
            }
            rule.insert(next)
        }
        if rule.contains(.absent), rule != .absent {
            throw .bad("NX and XX, GT or LT options at the same time are not compatible")
        }
        if rule.contains([.greater, .less]) { throw .bad("GT and LT options at the same time are not compatible") }
        return rule
    }

    private static func ttl(_ name: String, _ unit: TimeUnit, _ summary: String) -> DataCommand {
        .onKeys(name, "key", .generic, .reads(.outline), summary) { (keys, arguments) throws(RESPError) in
            if let deadline = try keys.deadline(of: arguments[1]) {
                return .integer(try unit.number(of: deadline, keys))
            }
            return .integer(try keys.has(arguments[1]) ? -1 : -2)
        }
    }

    private static func persist(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard try keys.deadline(of: arguments[1]) != nil else { return .flag(false) }
        try keys.setDeadline(nil, of: arguments[1])
        return .flag(true)
    }
}

extension RedisOperation.Guard {
    /// Nil unless the option is NX, XX, GT or LT.
    init?(_ option: Word) {
        switch option {
        case "NX": self = .absent
        case "XX": self = .present
        case "GT": self = .greater
        case "LT": self = .less
        default: return nil
        }
    }
}

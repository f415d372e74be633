// What can be asked of a key whatever it is, and how long it is there.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    func del(_ arguments: Arguments) throws(RESPError) -> Step {
        let names = Set(arguments.dropFirst(1)).sorted { $0.isOrderedBefore($1) }
        return .askAll(names.map { writing($0, .guarded(.present, .remove)) }) { (replies) throws(RESPError) in
            var removed = 0
            for reply in replies where try Self.written(reply) != nil { removed += 1 }
            return .answer(.count(removed))
        }
    }

    func exists(_ arguments: Arguments) throws(RESPError) -> Step {
        readAll(arguments.dropFirst(1), .outline) { (found) throws(RESPError) in
            .answer(.count(found.count { $0.isThere }))
        }
    }

    func type(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .outline) { (found) throws(RESPError) in .answer(.simple(Self.typeName(found.content))) }
    }

    static func typeName(_ content: RedisValue.Content) -> String {
        switch content {
        case .nothing: "none"
        // A HyperLogLog is a string to Redis' clients.
        case .string, .sketch: "string"
        case .hash: "hash"
        case .set: "set"
        case .sortedSet: "zset"
        }
    }

    // MARK: Lifetimes

    func expire(_ arguments: Arguments) throws(RESPError) -> Step { try expire(arguments, 1_000, isRelative: true) }
    func pexpire(_ arguments: Arguments) throws(RESPError) -> Step { try expire(arguments, 1, isRelative: true) }
    func expireat(_ arguments: Arguments) throws(RESPError) -> Step { try expire(arguments, 1_000, isRelative: false) }
    func pexpireat(_ arguments: Arguments) throws(RESPError) -> Step { try expire(arguments, 1, isRelative: false) }

    private func expire(_ arguments: Arguments, _ unit: Int64, isRelative: Bool) throws(RESPError) -> Step {
        let (span, isTooLong) = try arguments.whole(2).multipliedReportingOverflow(by: unit)
        let (milliseconds, isBeyond) = span.addingReportingOverflow(isRelative ? node.now.milliseconds : 0)
        guard !isTooLong, !isBeyond else {
            throw .bad("invalid expire time in '\(arguments.text(0).lowercased())' command")
        }
        // A TTL of zero removes the key, also at a minter whose clock is behind this one.
        let end = span > 0 ? WallTime(milliseconds: milliseconds) : .immediately
        return setDeadline(end, of: arguments[1], if: try Self.expireRule(arguments))
    }

    func persist(_ arguments: Arguments) throws(RESPError) -> Step { setDeadline(nil, of: arguments[1], if: .present) }

    private func setDeadline(_ end: WallTime?, of name: ByteBuffer, if rule: RedisOperation.Guard) -> Step {
        write(name, .guarded(rule, .setLifetime(end)), unmet: .count(0)) { _ in .count(1) }
    }

    private static func expireRule(_ arguments: Arguments) throws(RESPError) -> RedisOperation.Guard {
        var rule: RedisOperation.Guard = []
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            guard let next = RedisOperation.Guard(option) else { throw .bad("Unsupported option \(reader.text)") }
            rule.insert(next)
        }
        if rule.contains(.absent), rule != .absent {
            throw .bad("NX and XX, GT or LT options at the same time are not compatible")
        }
        if rule.contains([.greater, .less]) { throw .bad("GT and LT options at the same time are not compatible") }
        return rule
    }

    func ttl(_ arguments: Arguments) throws(RESPError) -> Step {
        lifetime(arguments) { ($0.milliseconds - $1.milliseconds + 500) / 1_000 }
    }
    func pttl(_ arguments: Arguments) throws(RESPError) -> Step {
        lifetime(arguments) { $0.milliseconds - $1.milliseconds }
    }
    func expiretime(_ arguments: Arguments) throws(RESPError) -> Step {
        lifetime(arguments) { end, _ in end.milliseconds / 1_000 }
    }
    func pexpiretime(_ arguments: Arguments) throws(RESPError) -> Step {
        lifetime(arguments) { end, _ in end.milliseconds }
    }

    private func lifetime(_ arguments: Arguments, _ tell: @escaping @Sendable (WallTime, WallTime) -> Int64) -> Step {
        read(arguments[1], .outline) { (found) throws(RESPError) in
            guard found.isThere else { return .answer(.integer(-2)) }
            return .answer(.integer(found.until.map { tell($0, self.node.now) } ?? -1))
        }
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

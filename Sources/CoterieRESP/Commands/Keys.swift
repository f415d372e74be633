// What can be asked of a key whatever it is, and how long it is there.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Takes what a quorum has, and what else the owner has by then.
    func del(_ arguments: Arguments) throws(RESPError) -> Step {
        let names = Set(arguments.dropFirst(1)).sorted { $0.isOrderedBefore($1) }
        return readAll(names, .outline) { (found) throws(RESPError) in
            let there = zip(names, found).filter { $1.isThere }
            guard !there.isEmpty else { return .answer(.count(0)) }
            return .askAll(there.map { self.writing($0, .remove, seen: $1.context) }) { (replies) throws(RESPError) in
                // What somebody else has removed first is not counted here.
                var removed = 0
                for reply in replies where try Self.written(reply).last != nil { removed += 1 }
                return .answer(.count(removed))
            }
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
        let end = WallTime(milliseconds: milliseconds)
        let condition = try ExpireCondition(arguments, from: 3)
        return read(arguments[1], .outline) { (found) throws(RESPError) in
            guard found.isThere, condition.allows(end, over: found.until) else { return .answer(.count(0)) }
            let operation: RedisOperation = end <= self.node.now ? .remove : .setLifetime(end)
            return self.change(arguments[1], operation, found)
        }
    }

    func persist(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .outline) { (found) throws(RESPError) in
            guard found.until != nil else { return .answer(.count(0)) }
            return self.change(arguments[1], .setLifetime(nil), found)
        }
    }

    /// 1, or 0 where the key has gone meanwhile.
    private func change(_ name: ByteBuffer, _ operation: RedisOperation, _ found: Found) -> Step {
        .write(writing(name, operation, seen: found.context)) { (reply) throws(RESPError) in
            if Self.isUnmet(reply) { return .answer(.count(0)) }
            try Self.checkWritten(reply)
            return .answer(.count(1))
        }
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

/// NX, XX, GT and LT.
private struct ExpireCondition: Sendable {
    private var words: Set<Word> = []

    init(_ arguments: Arguments, from position: Int) throws(RESPError) {
        var reader = OptionReader(arguments, from: position)
        while let option = reader.next() {
            guard ["NX", "XX", "GT", "LT"].contains(option) else {
                throw .bad("Unsupported option \(reader.text)")
            }
            words.insert(option)
        }
        if words.count > 1, words.contains("NX") {
            throw .bad("NX and XX, GT or LT options at the same time are not compatible")
        }
        if words.contains("GT"), words.contains("LT") {
            throw .bad("GT and LT options at the same time are not compatible")
        }
    }

    /// `known`: nil is for ever, later than any end.
    func allows(_ end: WallTime, over known: WallTime?) -> Bool {
        if words.contains("NX"), known != nil { return false }
        if words.contains("XX"), known == nil { return false }
        if words.contains("GT") { return known.map { end > $0 } ?? false }
        if words.contains("LT") { return known.map { end < $0 } ?? true }
        return true
    }
}

// Strings, and the numbers that they may be.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    func get(_ arguments: Arguments) throws(RESPError) -> Step { get(arguments.key ?? Self.key(arguments[1])) }

    @inline(__always)
    func get(_ key: ObjectKey) -> Step { .ask(reading(key), then: answerString) }

    static func string(in reply: ClientReply, of node: ClientGateway) throws(RESPError) -> RESPValue {
        if let usual = usualString(in: reply, of: node) { return usual }
        return .bulkOrNull(try string(try Found(reply, on: node).content))
    }

    /// Of a key that one SET has left, or none; nil where it takes more to tell.
    @inline(__always)
    private static func usualString(in reply: ClientReply, of node: ClientGateway) -> RESPValue? {
        switch reply.result {
        case .object(let object):
            guard node.isClockAgreed else { return nil }
            if let value = RedisUnion.plainString(of: object, at: node.now) { return .bulk(value) }
            return object.siblings.isEmpty ? .null : nil
        case .stored, .failed: return nil
        }
    }

    /// Nil where nothing is there.
    static func string(_ content: RedisValue.Content) throws(RESPError) -> ByteBuffer? {
        switch content {
        case .nothing: return nil
        case .string(let value): return value
        default: throw .wrongType
        }
    }

    func set(_ key: ObjectKey, _ value: ByteBuffer) -> Step {
        .write(writing(key, .assign(value))) { (reply) throws(RESPError) in
            try Self.checkWritten(reply)
            return .answer(.ok)
        }
    }

    func set(_ arguments: Arguments) throws(RESPError) -> Step {
        let value = arguments[2]
        guard arguments.count > 3 else { return set(arguments.key ?? Self.key(arguments[1]), value) }
        let options = try SetOptions(arguments, from: 3, now: node.now)
        let assignment = RedisOperation.assign(value, options.lifetime, options.condition)
        return options.returnsOld
            ? exchange(arguments[1], by: assignment) : write(arguments[1], assignment) { _ in .ok }
    }

    /// Performs the operation on a string, and answers with the value that it found.
    private func exchange(
        _ name: ByteBuffer, by operation: RedisOperation, if rule: RedisOperation.Guard = []
    ) -> Step {
        write(name, .guarded(rule.union(.string), operation), returning: .previous) { (written) throws(RESPError) in
            try written.string()
        }
    }

    func setnx(_ arguments: Arguments) throws(RESPError) -> Step {
        write(arguments[1], .assign(arguments[2], .forEver, .absent), unmet: .flag(false)) { _ in .flag(true) }
    }

    func setex(_ arguments: Arguments) throws(RESPError) -> Step { try set(arguments, for: arguments.whole(2), 1_000) }
    func psetex(_ arguments: Arguments) throws(RESPError) -> Step { try set(arguments, for: arguments.whole(2), 1) }

    private func set(_ arguments: Arguments, for time: Int64, _ unit: Int64) throws(RESPError) -> Step {
        let end = try Self.end(time, unit, from: node.now, arguments.text(0))
        return write(arguments[1], .assign(arguments[3], .until(end))) { _ in .ok }
    }

    func getset(_ arguments: Arguments) throws(RESPError) -> Step { exchange(arguments[1], by: .assign(arguments[2])) }

    func getdel(_ arguments: Arguments) throws(RESPError) -> Step { exchange(arguments[1], by: .remove, if: .present) }

    func getex(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count > 2 else {
            return readAll([arguments[1]], decidesWrite: true) { (found) throws(RESPError) in
                .answer(.bulkOrNull(try Self.string(found[0].content)))
            }
        }
        let isLasting = arguments.count == 3 && arguments.word(2) == "PERSIST"
        let options = isLasting ? SetOptions() : try SetOptions(arguments, from: 2, now: node.now)
        guard options.condition == .none, !options.returnsOld, options.lifetime != .kept else { throw .syntax }
        let until: WallTime? = if case .until(let end) = options.lifetime { end } else { nil }
        return exchange(arguments[1], by: .setLifetime(until))
    }

    func mget(_ arguments: Arguments) throws(RESPError) -> Step {
        .askAll(arguments.dropFirst(1).map { reading(Self.key($0)) }) { (replies) throws(RESPError) in
            let values = try replies.map { (reply) throws(RESPError) -> RESPValue in
                if let usual = Self.usualString(in: reply, of: self.node) { return usual }
                guard case .string(let value) = try Found(reply, .outline, on: self.node).content else {
                    return .null
                }
                return .bulk(value)
            }
            return .answer(.array(values))
        }
    }

    func mset(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count % 2 == 1 else { throw .bad("wrong number of arguments for 'mset' command") }
        // They are made side by side: of two of one key the first might come last.
        let places = Array(stride(from: 1, to: arguments.count, by: 2)).lastOfEach { arguments[$0] }
        let writes = places.map { writing(arguments[$0], .assign(arguments[$0 + 1])) }
        return .askAll(writes) { (replies) throws(RESPError) in
            for reply in replies { try Self.checkWritten(reply) }
            return .answer(.ok)
        }
    }

    func strlen(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .outline) { (found) throws(RESPError) in try Self.length(of: found) }
    }

    private static func length(of outline: Found) throws(RESPError) -> Step {
        .answer(.count(try string(outline.content).map(RedisUnion.length(ofOmitted:)) ?? 0))
    }

    func getrange(_ arguments: Arguments) throws(RESPError) -> Step {
        let (start, end) = (try arguments.whole(2), try arguments.whole(3))
        return read(arguments[1]) { (found) throws(RESPError) in
            let value = try Self.string(found.content) ?? ByteBuffer()
            // Of places before the beginning Redis takes the first byte.
            let isBefore = end < -Int64(value.readableBytes) && !(start < 0 && start > end)
            let range = Self.range(start, isBefore ? 0 : end, of: value.readableBytes)
            return .answer(
                .bulk(value.getSlice(at: value.readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer()))
        }
    }

    /// Places from one to another and with it, counted from the end where they are negative.
    static func range(_ start: Int64, _ end: Int64, of count: Int) -> Range<Int> {
        func place(_ place: Int64) -> Int { Int(clamping: place < 0 ? place + Int64(count) : place) }
        let (first, last) = (max(0, place(start)), min(count - 1, place(end)))
        return first > last ? 0 ..< 0 : first ..< last + 1
    }

    // MARK: Changing

    func append(_ arguments: Arguments) throws(RESPError) -> Step {
        write(arguments[1], .append(arguments[2]), returning: .result, Self.length)
    }

    func setrange(_ arguments: Arguments) throws(RESPError) -> Step {
        let offset = try arguments.whole(2)
        guard offset >= 0 else { throw .bad("offset is out of range") }
        guard arguments[3].readableBytes > 0 else {
            return readAll([arguments[1]], .outline, decidesWrite: true) { (found) throws(RESPError) in
                try Self.length(of: found[0])
            }
        }
        // Before any owner fills what lies between with zeros.
        guard offset <= node.limits.maxValueBytes - arguments[3].readableBytes else {
            throw RESPError(RedisUnion.Refusal.tooLong)
        }
        return write(arguments[1], .overwrite(at: Int(offset), arguments[3]), returning: .result, Self.length)
    }

    private static func length(_ written: Written) throws(RESPError) -> RESPValue {
        .count(try written.state().text(of: .string)?.readableBytes ?? 0)
    }

    func incr(_ arguments: Arguments) throws(RESPError) -> Step { add(arguments[1], 1) }
    func decr(_ arguments: Arguments) throws(RESPError) -> Step { add(arguments[1], -1) }
    func incrby(_ arguments: Arguments) throws(RESPError) -> Step { add(arguments[1], try arguments.whole(2)) }

    func decrby(_ arguments: Arguments) throws(RESPError) -> Step {
        let amount = try arguments.whole(2)
        guard amount != .min else { throw .bad("decrement would overflow") }
        return add(arguments[1], -amount)
    }

    private func add(_ name: ByteBuffer, _ amount: Int64) -> Step {
        let operation = RedisOperation.add(RedisNumber(amount), to: .string, isWhole: true)
        return write(name, operation, returning: .result) { (written) throws(RESPError) in
            try Self.sum(written.state().text(of: .string))
        }
    }

    /// What an increment answers. With `ordered=off`, concurrent writes may have left something else than a 64-bit integer.
    static func sum(_ text: ByteBuffer?) throws(RESPError) -> RESPValue {
        guard let sum = text?.wholeNumber else {
            throw .bad("the increment was applied, but concurrent writes have left no 64-bit integer")
        }
        return .integer(sum)
    }

    func incrbyfloat(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let amount = RedisNumber(arguments[2]) else { throw RESPError(RedisUnion.Refusal.notNumber) }
        let operation = RedisOperation.add(amount, to: .string, isWhole: false)
        return write(arguments[1], operation, returning: .result) { (written) throws(RESPError) in try written.string()
        }
    }
}

/// The options of SET, and of what is like it.
struct SetOptions: Sendable {
    var lifetime = RedisOperation.Lifetime.forEver
    var condition = RedisOperation.Condition.none
    var returnsOld = false

    init() {}

    /// Whether a `SET` has no option but a time. One with a wrong option writes nothing.
    static func arePlain(_ arguments: Arguments) -> Bool {
        arguments.count == 3 || arguments.count == 5 && TimeOption(arguments.word(3)) != nil
    }

    /// Whether one of the options from this position on gives a time.
    static func giveTime(_ arguments: Arguments, from position: Int) -> Bool {
        arguments.dropFirst(position).contains { TimeOption(Word($0)) != nil }
    }

    init(_ arguments: Arguments, from position: Int, now: WallTime) throws(RESPError) {
        var reader = OptionReader(arguments, from: position)
        var hasLifetime = false
        while let option = reader.next() {
            switch option {
            case "NX" where condition == .none: condition = .absent
            case "XX" where condition == .none: condition = .present
            case "GET": returnsOld = true
            default:
                guard !hasLifetime else { throw .syntax }
                hasLifetime = true
                if option == "KEEPTTL" {
                    lifetime = .kept
                    continue
                }
                guard let unit = TimeOption(option) else { throw .syntax }
                lifetime = .until(
                    try RESPClient.end(
                        try reader.whole(), unit.milliseconds, from: unit.isAbsolute ? nil : now, arguments.text(0)))
            }
        }
    }
}

/// EX, PX, EXAT and PXAT.
private struct TimeOption {
    let milliseconds: Int64
    let isAbsolute: Bool

    init?(_ word: Word) {
        switch word {
        case "EX": (milliseconds, isAbsolute) = (1_000, false)
        case "PX": (milliseconds, isAbsolute) = (1, false)
        case "EXAT": (milliseconds, isAbsolute) = (1_000, true)
        case "PXAT": (milliseconds, isAbsolute) = (1, true)
        default: return nil
        }
    }
}

extension RESPClient {
    /// A time in the future, of positive length.
    static func end(
        _ time: Int64, _ unit: Int64, from now: WallTime?, _ command: String
    ) throws(RESPError) -> WallTime {
        let (span, isTooLong) = time.multipliedReportingOverflow(by: unit)
        let (end, isBeyond) = span.addingReportingOverflow(now?.milliseconds ?? 0)
        guard time > 0, !isTooLong, !isBeyond else {
            throw .bad("invalid expire time in '\(command.lowercased())' command")
        }
        return WallTime(milliseconds: end)
    }
}

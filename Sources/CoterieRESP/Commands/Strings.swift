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

    static func string(in reply: ClientReply, of node: any NodeGateway) throws(RESPError) -> RESPValue {
        if let usual = usualString(in: reply, of: node) { return usual }
        return .bulkOrNull(try string(try Found(reply, on: node).content))
    }

    /// Of a key that one SET has left, or none; nil where it takes more to tell.
    @inline(__always)
    private static func usualString(in reply: ClientReply, of node: any NodeGateway) -> RESPValue? {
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
        if options.condition == .none, !options.returnsOld {
            return write(arguments[1], .assign(value, options.lifetime)) { _ in .ok }
        }
        return assign(arguments[1], value, options) { (isSet, old) throws(RESPError) in
            options.returnsOld ? .bulkOrNull(old) : isSet ? .ok : .null
        }
    }

    /// Assigns where the options allow it over what a quorum has, and again over what the owner has.
    private func assign(
        _ name: ByteBuffer, _ value: ByteBuffer, _ options: SetOptions,
        _ answer: @escaping @Sendable (_ isSet: Bool, _ old: ByteBuffer?) throws(RESPError) -> RESPValue
    ) -> Step {
        if options.returnsOld {
            return replace(name) { (found) throws(RESPError) in
                let old = try Self.string(found.content)
                if options.condition == (found.isThere ? .absent : .present) { return .nothing(try answer(false, old)) }
                return .write(.assign(value, options.lifetime), try answer(true, old))
            }
        }
        return read(name, .outline) { (found) throws(RESPError) in
            if options.condition == (found.isThere ? .absent : .present) { return .answer(try answer(false, nil)) }
            let operation = RedisOperation.assign(value, options.lifetime, options.condition)
            return .write(self.writing(name, operation, seen: found.context)) { (reply) throws(RESPError) in
                if Self.isUnmet(reply) { return .answer(try answer(false, nil)) }
                try Self.checkWritten(reply)
                return .answer(try answer(true, nil))
            }
        }
    }

    /// Whether the owner refused a write because of what was there, or was not.
    static func isUnmet(_ reply: ClientReply) -> Bool {
        let unmet = reply.result.failure?.unmet
        return unmet == .present || unmet == .absent
    }

    func setnx(_ arguments: Arguments) throws(RESPError) -> Step {
        assign(arguments[1], arguments[2], SetOptions(condition: .absent)) { (isSet, _) throws(RESPError) in
            .flag(isSet)
        }
    }

    func setex(_ arguments: Arguments) throws(RESPError) -> Step { try set(arguments, for: arguments.whole(2), 1_000) }
    func psetex(_ arguments: Arguments) throws(RESPError) -> Step { try set(arguments, for: arguments.whole(2), 1) }

    private func set(_ arguments: Arguments, for time: Int64, _ unit: Int64) throws(RESPError) -> Step {
        let end = try Self.end(time, unit, from: node.now, arguments.text(0))
        return write(arguments[1], .assign(arguments[3], .until(end))) { _ in .ok }
    }

    func getset(_ arguments: Arguments) throws(RESPError) -> Step {
        assign(arguments[1], arguments[2], SetOptions(returnsOld: true)) { (_, old) throws(RESPError) in
            .bulkOrNull(old)
        }
    }

    func getdel(_ arguments: Arguments) throws(RESPError) -> Step {
        replace(arguments[1]) { (found) throws(RESPError) in
            guard let value = try Self.string(found.content) else { return .nothing(.null) }
            return .write(.remove, .bulk(value))
        }
    }

    func getex(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count > 2 else { return try get(arguments) }
        let isLasting = arguments.count == 3 && arguments.word(2) == "PERSIST"
        let options = isLasting ? SetOptions() : try SetOptions(arguments, from: 2, now: node.now)
        guard options.condition == .none, !options.returnsOld, options.lifetime != .kept else { throw .syntax }
        return read(arguments[1]) { (found) throws(RESPError) in
            guard let value = try Self.string(found.content) else { return .answer(.null) }
            let until: WallTime? = if case .until(let end) = options.lifetime { end } else { nil }
            return self.write(arguments[1], .setLifetime(until), seen: found.context) { _ in .bulk(value) }
        }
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
        read(arguments[1], .outline) { (found) throws(RESPError) in
            .answer(.count(try Self.string(found.content).map(RedisUnion.length(ofOmitted:)) ?? 0))
        }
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
        write(arguments[1], .append(arguments[2]), returnsObject: true, Self.length)
    }

    func setrange(_ arguments: Arguments) throws(RESPError) -> Step {
        let offset = try arguments.whole(2)
        guard offset >= 0 else { throw .bad("offset is out of range") }
        if arguments[3].readableBytes == 0 { return try strlen(arguments) }
        // Before any owner fills what lies between with zeros.
        guard offset <= node.limits.maxValueBytes - arguments[3].readableBytes else {
            throw RESPError(RedisUnion.Refusal.tooLong)
        }
        return write(
            arguments[1], .overwrite(at: Int(offset), arguments[3]), returnsObject: true, Self.length)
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
        return write(name, operation, returnsObject: true) { (written) throws(RESPError) in
            try Self.sum(written.state().text(of: .string))
        }
    }

    /// What an increment answers. Concurrent writes may have left something else than a 64-bit integer.
    static func sum(_ text: ByteBuffer?) throws(RESPError) -> RESPValue {
        guard let sum = text?.wholeNumber else {
            throw .bad("the increment was applied, but concurrent writes have left no 64-bit integer")
        }
        return .integer(sum)
    }

    func incrbyfloat(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let amount = RedisNumber(arguments[2]) else { throw RESPError(RedisUnion.Refusal.notNumber) }
        let operation = RedisOperation.add(amount, to: .string, isWhole: false)
        return write(arguments[1], operation, returnsObject: true) { (written) throws(RESPError) in
            .bulkOrNull(try written.state().text(of: .string))
        }
    }
}

/// The options of SET, and of what is like it.
struct SetOptions: Sendable {
    var lifetime = RedisOperation.Lifetime.forEver
    var condition = RedisOperation.Condition.none
    var returnsOld = false

    init(condition: RedisOperation.Condition = .none, returnsOld: Bool = false) {
        self.condition = condition
        self.returnsOld = returnsOld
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

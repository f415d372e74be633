// Hashes. Each field is assigned and added to as a string is.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    static func fields(_ content: RedisValue.Content) throws(RESPError) -> [RedisPair] {
        switch content {
        case .nothing: return []
        case .hash(let pairs): return pairs
        default: throw .wrongType
        }
    }

    private func readField(
        _ arguments: Arguments, needsValue: Bool, _ answer: @escaping @Sendable (ByteBuffer?) -> RESPValue
    ) -> Step {
        read(arguments[1], .named([arguments[2]]), needsValues: needsValue) { (found) throws(RESPError) in
            .answer(answer(try found.state(of: .hash)?.text(of: .field(arguments[2]))))
        }
    }

    func hset(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count % 2 == 0 else {
            throw .bad("wrong number of arguments for '\(arguments.text(0).lowercased())' command")
        }
        let pairs = stride(from: 2, to: arguments.count, by: 2).map { RedisPair(arguments[$0], arguments[$0 + 1]) }
        return add(pairs.lastOfEach(\.name), to: arguments[1]) { .fields($0) }
    }

    func hmset(_ arguments: Arguments) throws(RESPError) -> Step { Self.okay(try hset(arguments)) }

    /// The same, answered with OK.
    private static func okay(_ step: consuming Step) -> Step {
        switch consume step {
        case .answer: .answer(.ok)
        case .part(let request, let then): .part(request) { (reply) throws(RESPError) in okay(try then(reply)) }
        case .write(let request, let then): .write(request) { (reply) throws(RESPError) in okay(try then(reply)) }
        case let other: other
        }
    }

    func hsetnx(_ arguments: Arguments) throws(RESPError) -> Step {
        let assignment = RedisOperation.fields([RedisPair(arguments[2], arguments[3])])
        return write(arguments[1], .guarded(.absent, assignment), unmet: .flag(false)) { _ in .flag(true) }
    }

    func hget(_ arguments: Arguments) throws(RESPError) -> Step {
        readField(arguments, needsValue: true) { .bulkOrNull($0) }
    }
    func hexists(_ arguments: Arguments) throws(RESPError) -> Step {
        readField(arguments, needsValue: false) { .flag($0 != nil) }
    }
    func hstrlen(_ arguments: Arguments) throws(RESPError) -> Step {
        readField(arguments, needsValue: false) { .count($0.map(RedisUnion.length(ofOmitted:)) ?? 0) }
    }

    func hmget(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .named(arguments.dropFirst(2))) { (found) throws(RESPError) in
            let values = Dictionary(uniqueKeysWithValues: try Self.fields(found.content).map { ($0.name, $0.value) })
            return .answer(.array(arguments.dropFirst(2).map { .bulkOrNull(values[$0]) }))
        }
    }

    func hgetall(_ arguments: Arguments) throws(RESPError) -> Step { tell(arguments[1], .hash, as: .map) }
    func hkeys(_ arguments: Arguments) throws(RESPError) -> Step { tell(arguments[1], .hash, as: .names) }
    func hvals(_ arguments: Arguments) throws(RESPError) -> Step { tell(arguments[1], .hash, as: .texts) }
    func hlen(_ arguments: Arguments) throws(RESPError) -> Step { count(arguments[1], .hash) }

    func hdel(_ arguments: Arguments) throws(RESPError) -> Step { take(arguments, from: .hash) }

    func hincrby(_ arguments: Arguments) throws(RESPError) -> Step {
        let amount = RedisNumber(try arguments.whole(3))
        return add(amount, isWhole: true, arguments) { (text) throws(RESPError) in try Self.sum(text) }
    }

    func hincrbyfloat(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let amount = RedisNumber(arguments[3]) else { throw RESPError(RedisUnion.Refusal.notNumber) }
        return add(amount, isWhole: false, arguments) { .bulk($0) }
    }

    private func add(
        _ amount: RedisNumber, isWhole: Bool, _ arguments: Arguments,
        _ answer: @escaping @Sendable (ByteBuffer) throws(RESPError) -> RESPValue
    ) -> Step {
        let operation = RedisOperation.add(amount, to: .field(arguments[2]), isWhole: isWhole)
        return write(arguments[1], operation, returning: .result) { (written) throws(RESPError) in
            try answer(try written.state(.named([arguments[2]])).text(of: .field(arguments[2])) ?? ByteBuffer())
        }
    }
}

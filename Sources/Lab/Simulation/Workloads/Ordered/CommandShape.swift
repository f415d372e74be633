// How each kind of key holds the tokens of `Command`: what a node is asked for a command, and which tokens an object shows.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The kind of a key in a run of ordered commands.
enum CommandShape: CaseIterable {
    /// A Redis string with the sum of its tokens' bits, changed by `INCRBY`.
    case number
    /// A Redis string that lists its tokens, changed by `APPEND`.
    case text
    /// A Redis set.
    case members
    case siblings
    case lww
    /// A bounded counter. It holds no tokens: the checker `counters` sees whether a retried `take` counts once.
    case stock

    /// - Parameter choice: picks among the shapes of Redis keys.
    init(_ kind: TypeKind, choice: Int) {
        switch kind {
        case .redis: self = [.number, .text, .members][choice % 3]
        case .lww: self = .lww
        case .bcounter: self = .stock
        default: self = .siblings
        }
    }

    var isRedis: Bool { self == .number || self == .text || self == .members }

    /// The Redis command that adds one token, removes one or all, or assigns one.
    func redisOperation(_ command: Command) -> RedisOperation {
        guard let token = command.adds.numbers.first else {
            return command.removes == .all
                ? .remove : .take(ElementList(command.removes.numbers.map(Self.word)), from: .set)
        }
        if command.removes == .all {
            let value = self == .number ? ByteBuffer(string: "\(command.adds.rawValue)") : Self.word(token)
            let condition: RedisOperation.Condition =
                command.condition.map { $0 == .absent ? .absent : .present } ?? .none
            return .assign(value, .forEver, condition)
        }
        switch self {
        case .number: return .add(RedisNumber(Int64(command.adds.rawValue)), to: .string, isWhole: true)
        case .text: return .append(Self.word(token))
        default: return .addMembers(ElementList(Self.word(token)))
        }
    }

    private static func word(_ token: Int) -> ByteBuffer { ByteBuffer(string: "\(token);") }

    /// - Parameter values: what the puts of the key wrote, by token.
    func tokens(of object: CausalObject, values: [ValueID: Int]) -> Tokens {
        guard isRedis else {
            let shown = self == .lww ? [LastWriterWins.latest(in: object)].compactMap(\.self) : Array(object.siblings)
            return Tokens(each: shown.map { SeenValue($0).value.flatMap { values[$0] } })
        }
        switch (self, try? RedisUnion.value(of: object).content) {
        case (_, .nothing?): return []
        case (.number, .string(let text)?):
            guard let sum = text.wholeNumber, (1 ..< 1 << Int64(Tokens.capacity)).contains(sum) else { return .garbled }
            return Tokens(rawValue: UInt64(sum))
        case (.text, .string(let text)?): return Tokens(each: Self.numbers(in: text))
        case (.members, .set(let members)?): return Tokens(each: members.flatMap(Self.numbers))
        default: return .garbled
        }
    }

    private static func numbers(in words: ByteBuffer) -> [Int?] {
        words.readableBytesView.split(separator: UInt8(ascii: ";")).map { Int(String(decoding: $0, as: UTF8.self)) }
    }
}

extension Tokens {
    /// A nil, or a number that occurs twice, makes them garbled.
    fileprivate init(each numbers: [Int?]) {
        self = []
        for number in numbers {
            let token = number.map(Tokens.init(token:)) ?? .garbled
            formUnion(contains(token) ? .garbled : token)
        }
    }
}

// What Redis commands ask of a key's minter. An operation decides there, over the whole key, so a command needs no read before it.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// An operation of the type redis. Each acts on all that its owner holds.
public enum RedisOperation: Hashable, Sendable {
    /// How long a string is there that is assigned.
    public enum Lifetime: Hashable, Sendable {
        case forEver
        /// As long as what was there before.
        case kept
        case until(WallTime)
    }

    /// What the owner must hold, so that a string is assigned.
    public enum Condition: UInt8, Hashable, Sendable {
        case none = 0
        case absent = 1
        case present = 2
    }

    /// What must hold where the operation is performed. If it does not, the operation is refused as `unmet`.
    public struct Guard: OptionSet, Hashable, Sendable {
        public let rawValue: UInt8
        public init(rawValue: UInt8) { self.rawValue = rawValue }

        /// The field, the score or the TTL is not there yet.
        public static let absent = Guard(rawValue: 1)
        /// It is there. A removal finds something to remove.
        public static let present = Guard(rawValue: 2)
        /// The new score is greater than the present one, if there is one; or the new deadline is later.
        public static let greater = Guard(rawValue: 4)
        public static let less = Guard(rawValue: 8)
        /// The request's context covers the key. For a removal of members it need cover only those.
        public static let unchanged = Guard(rawValue: 16)
        /// The key is a string or absent, because the command returns the old value. For that reason an assignment with the condition
        /// `absent` is not refused over a string: it writes nothing.
        public static let string = Guard(rawValue: 32)

        /// Whether a score may be assigned over what is there.
        public func allows(_ score: Double, over known: Double?) -> Bool {
            guard let known else { return !contains(.present) }
            return !contains(.absent) && (!contains(.greater) || score > known) && (!contains(.less) || score < known)
        }

        /// Whether a deadline may replace the present one. Nil is later than any deadline.
        package func allows(deadline: WallTime?, over known: WallTime?) -> Bool {
            if contains(known == nil ? .present : .absent) { return false }
            let (new, old) = (deadline?.milliseconds ?? .max, known?.milliseconds ?? .max)
            return (!contains(.greater) || new > old) && (!contains(.less) || known == nil || new < old)
        }
    }

    /// How a procedure travels where it is a plain write.
    public enum Route: UInt8, Hashable, Sendable {
        /// As `SET`: it depends on nothing that the key held, and is plain by default.
        case assignment = 1
        /// As `SADD` and `HSET`: a fallback can take it.
        case addition = 2
        /// It needs an owner.
        case conditional = 3
    }

    /// A string in place of whatever is there.
    case assign(ByteBuffer, Lifetime = .forEver, Condition = .none)
    /// Bytes behind a string.
    case append(ByteBuffer)
    /// Bytes over a part of a string, which is filled up with zeros where it is shorter.
    case overwrite(at: Int, ByteBuffer)
    /// `isWhole`: what is there must be a whole number.
    case add(RedisNumber, to: RedisCell, isWhole: Bool)
    /// Adds to a member's score, if the guard allows the sum.
    case addToScore(of: ByteBuffer, Double, Guard)
    /// Fields of a hash, ascending by name, each once: see `fields(_:)`.
    case setFields([RedisPair])
    /// Scores of members of a sorted set, ascending by member, each once: see `scores(_:)`.
    case setScores([RedisPair])
    /// Members of a set; `replacing`: in place of whatever is there.
    case addMembers(ElementList, replacing: Bool = false)
    case count(DistinctSketch, replacing: Bool = false)
    /// Takes members or fields away.
    case take(ElementList, from: RedisFamily)
    /// Removes up to `count` members of a set, drawn by the seed. It is refused as `unmet` if there are none.
    case pop(count: Int, seed: UInt64)
    /// Takes all away.
    case remove
    /// Takes all away, if the key has ended.
    case end
    /// Until when the key is there; nil: for ever. Under a guard, a deadline that has passed removes the key.
    case setLifetime(WallTime?)
    /// Another one, of which only that is done which is allowed; never one within another.
    indirect case guarded(Guard, RedisOperation)
    /// Stands for the `Procedure` that its request brings.
    case procedure(Route)

    /// Whether nothing is left of what was there, and nothing depends on it.
    var replacesAll: Bool {
        switch self {
        case .assign(_, let lifetime, let condition): lifetime != .kept && condition == .none
        case .addMembers(_, let isReplacing), .count(_, let isReplacing): isReplacing
        case .remove: true
        case .append, .overwrite, .add, .addToScore, .setFields, .setScores, .take, .pop, .end, .setLifetime, .guarded,
            .procedure:
            false
        }
    }

    /// Of several values of one field the last one is taken.
    public static func fields(_ pairs: [RedisPair]) -> Self { .setFields(pairs.lastOfEach(\.name)) }

    public static func scores(_ scores: [RedisScore]) -> Self {
        .setScores(
            scores.map { RedisPair($0.member, ByteBuffer(integer: RedisScore($0.member, $0.score).score.bitPattern)) }
                .lastOfEach(\.name))
    }
}

extension Array {
    /// Of what has the same name the last one; ascending by name.
    package func lastOfEach(_ name: (Element) -> ByteBuffer) -> Self {
        if indices.dropFirst().allSatisfy({ name(self[$0 - 1]).isOrderedBefore(name(self[$0])) }) { return self }
        let names = map(name)
        var places: [Int] = []
        for place in names.order() {
            if let last = places.last, names[last] == names[place] { places.removeLast() }
            places.append(place)
        }
        return places.map { self[$0] }
    }
}

extension RedisOperation: Canonical {
    /// Of an assignment's canonical bytes.
    package static var mostBytesBesideValue: Int { 22 }

    /// The canonical bytes of `assign`.
    package static func write(
        assigning value: UnsafeRawBufferPointer, _ lifetime: Lifetime = .forEver, _ condition: Condition = .none,
        into out: inout ByteWriter
    ) {
        out.byte(1)
        out.byte(condition.rawValue)
        out.varint(lifetime.number)
        out.varint(UInt64(value.count))
        out.raw(value)
    }

    public func append(to out: inout ByteBuffer) {
        func begin(_ kind: UInt8) { out.write(atMost: 1) { $0.byte(kind) } }
        switch self {
        case .assign(let value, let lifetime, let condition):
            out.write(atMost: Self.mostBytesBesideValue + value.readableBytes) { out in
                value.withUnsafeReadableBytes { Self.write(assigning: $0, lifetime, condition, into: &out) }
            }
        case .append(let value):
            begin(2)
            out.writeLengthPrefixed(value)
        case .overwrite(let offset, let value):
            begin(3)
            out.writeVarint(UInt64(Swift.max(0, offset)))
            out.writeLengthPrefixed(value)
        case .add(let number, let cell, let isWhole):
            begin(4)
            out.writeInteger(cell.family.rawValue)
            out.writeLengthPrefixed(cell.name)
            number.append(to: &out)
            isWhole.append(to: &out)
        case .setFields(let pairs):
            begin(5)
            pairs.append(to: &out)
        case .setScores(let pairs):
            begin(6)
            pairs.append(to: &out)
        case .addMembers(let members, let isReplacing):
            begin(7)
            isReplacing.append(to: &out)
            members.append(to: &out)
        case .count(let sketch, let isReplacing):
            begin(8)
            isReplacing.append(to: &out)
            sketch.append(to: &out)
        case .take(let names, let family):
            begin(9)
            out.writeInteger(family.rawValue)
            names.append(to: &out)
        case .remove: begin(10)
        case .end: begin(12)
        case .setLifetime(let until):
            begin(11)
            out.writeEnd(until)
        case .guarded(let rule, let operation):
            begin(13)
            out.writeInteger(rule.rawValue)
            operation.append(to: &out)
        case .addToScore(let member, let amount, let rule):
            begin(14)
            out.writeInteger(rule.rawValue)
            RedisScore(member, amount).append(to: &out)
        case .pop(let count, let seed):
            begin(15)
            out.writeVarint(UInt64(Swift.max(0, count)))
            out.writeInteger(seed)
        case .procedure(let route):
            begin(16)
            out.writeInteger(route.rawValue)
        }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        let kind = try reader.byte("kind")
        guard kind == 13 else {
            try self.init(kind, from: &reader)
            return
        }
        let rule = Guard(rawValue: try reader.byte("guard"))
        self = .guarded(rule, try Self(try reader.byte("kind"), from: &reader))
    }

    private init(_ kind: UInt8, from reader: inout TypeReader) throws(TypeFault) {
        switch kind {
        case 1:
            guard let condition = Condition(rawValue: try reader.byte("condition")) else {
                throw reader.fault("no such condition")
            }
            let lifetime = try Lifetime(from: &reader)
            self = .assign(try reader.lengthPrefixed("value"), lifetime, condition)
        case 2: self = .append(try reader.lengthPrefixed("value"))
        case 3:
            guard let offset = Int(exactly: try reader.varint("offset")) else { throw reader.fault("no such offset") }
            self = .overwrite(at: offset, try reader.lengthPrefixed("value"))
        case 4:
            let cell = try RedisCell(from: &reader)
            self = .add(try RedisNumber(from: &reader), to: cell, isWhole: try Bool(from: &reader))
        case 5: self = .setFields(try reader.pairs())
        case 6:
            let scores = try reader.pairs()
            guard scores.allSatisfy({ $0.value.readableBytes == 8 }) else { throw reader.fault("a score has 8 bytes") }
            self = .setScores(scores)
        case 7:
            let isReplacing = try Bool(from: &reader)
            self = .addMembers(try ElementList(from: &reader), replacing: isReplacing)
        case 8:
            let isReplacing = try Bool(from: &reader)
            self = .count(try DistinctSketch(from: &reader), replacing: isReplacing)
        case 9:
            let family = try reader.family()
            self = .take(try ElementList(from: &reader), from: family)
        case 10: self = .remove
        case 11: self = .setLifetime(try reader.end())
        case 12: self = .end
        case 14:
            let (rule, amount) = (Guard(rawValue: try reader.byte("guard")), try RedisScore(from: &reader))
            self = .addToScore(of: amount.member, amount.score, rule)
        case 15:
            guard let count = Int(exactly: try reader.varint("count")) else { throw reader.fault("no such count") }
            self = .pop(count: count, seed: try reader.fixed64("seed"))
        case 16:
            guard let route = Route(rawValue: try reader.byte("route")) else { throw reader.fault("no such route") }
            self = .procedure(route)
        case let other: throw reader.fault("there is no operation \(other)")
        }
    }
}

extension RedisOperation.Lifetime: Canonical {
    /// 0: for ever, 1: kept, else the end and one more.
    fileprivate var number: UInt64 {
        switch self {
        case .forEver: 0
        case .kept: 1
        case .until(let end): end.asEnd + 1
        }
    }

    fileprivate init?(number: UInt64) {
        switch number {
        case 0: self = .forEver
        case 1: self = .kept
        default:
            guard let end = Int64(exactly: number - 1) else { return nil }
            self = .until(WallTime(milliseconds: end))
        }
    }

    public func append(to out: inout ByteBuffer) { out.writeVarint(number) }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        guard let lifetime = Self(number: try reader.varint("end")) else {
            throw reader.fault("an end beyond all time")
        }
        self = lifetime
    }
}

extension RedisCell: Canonical {
    public func append(to out: inout ByteBuffer) {
        out.writeInteger(family.rawValue)
        out.writeLengthPrefixed(name)
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(family: try reader.family(), name: try reader.lengthPrefixed("name"))
        guard family == .hash || family == .sortedSet || self == .string else {
            throw reader.fault("a \(family) has no such value")
        }
    }
}

extension TypeReader {
    mutating func family() throws(TypeFault) -> RedisFamily {
        guard let family = RedisFamily(rawValue: try byte("family")) else { throw fault("no such family") }
        return family
    }

    fileprivate mutating func pairs() throws(TypeFault) -> [RedisPair] {
        let pairs = try [RedisPair](from: &self)
        try expectAscending(pairs, "names") { $0.name.isOrderedBefore($1.name) }
        return pairs
    }
}

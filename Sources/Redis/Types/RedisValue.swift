// What a key of the type redis is to its readers.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A name and what is there under it: a field of a hash.
public struct RedisPair: Canonical, Hashable, Sendable {
    public let name: ByteBuffer
    public let value: ByteBuffer

    public init(_ name: ByteBuffer, _ value: ByteBuffer) {
        self.name = name
        self.value = value
    }

    public func append(to out: inout ByteBuffer) {
        out.writeLengthPrefixed(name)
        out.writeLengthPrefixed(value)
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(try reader.lengthPrefixed("name"), try reader.lengthPrefixed("value"))
    }
}

/// A member of a sorted set.
public struct RedisScore: Canonical, Hashable, Sendable {
    public let member: ByteBuffer
    public let score: Double

    /// No score is "not a number", and there is one zero.
    public init(_ member: ByteBuffer, _ score: Double) {
        self.member = member
        self.score = Self.normal(score)
    }

    static func normal(_ score: Double) -> Double { score == 0 || score.isNaN ? 0 : score }

    /// By score, then by the member's bytes.
    public static func isOrdered(_ a: Self, _ b: Self) -> Bool {
        a.score != b.score ? a.score < b.score : a.member.isOrderedBefore(b.member)
    }

    public func append(to out: inout ByteBuffer) {
        out.writeInteger(score.bitPattern)
        out.writeLengthPrefixed(member)
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        let bits = try reader.fixed64("score")
        self.init(try reader.lengthPrefixed("member"), Double(bitPattern: bits))
        guard score.bitPattern == bits else { throw reader.fault("the score is not in its one form") }
    }
}

/// A key's value, and until when it is one.
public struct RedisValue: Hashable, Sendable {
    public enum Content: Hashable, Sendable {
        case nothing
        case string(ByteBuffer)
        /// Ascending by name.
        case hash([RedisPair])
        /// Ascending.
        case set([ByteBuffer])
        /// In the order of `RedisScore.isOrdered`.
        case sortedSet([RedisScore])
        case sketch(DistinctSketch)
        case list([ByteBuffer])
    }

    public var content: Content
    /// Nil: for ever. Whoever reads looks at the time.
    public var until: WallTime?

    public init(_ content: Content, until: WallTime? = nil) {
        self.content = content
        self.until = until
    }

    /// Of a key whose elements are in its object (`RedisState.tree`).
    public init(_ state: RedisState) {
        let content: Content =
            switch state.family {
            case nil: .nothing
            case .string: .string(state.reading(of: .string).text ?? ByteBuffer())
            case .hash:
                .hash(state.readings(of: .hash).map { RedisPair($0.name, $0.reading.text ?? ByteBuffer()) })
            case .set: .set(state.members)
            case .sortedSet:
                .sortedSet(
                    state.readings(of: .sortedSet).map { RedisScore($0.name, $0.reading.score ?? 0) }
                        .sorted(by: RedisScore.isOrdered))
            case .sketch: .sketch(state.sketch)
            case .list:
                .list(state.list.flatMap { try? TreeNode(decoding: $0, as: "a list") }?.items.map(\.value) ?? [])
            }
        self.init(content, until: state.family == nil ? nil : state.until)
    }

    /// Nil where only the key's holder can tell: the elements lie in pages, or an agreed clock must judge a TTL.
    package init?(lasting object: CausalObject) throws(TypeFault) {
        let state = try RedisState(object)
        guard state.tree == nil, RedisUnion.end(of: object) == nil else { return nil }
        self.init(state)
    }

    /// What is there at a time.
    public func content(at now: WallTime) -> Content {
        if let until, until <= now { return .nothing }
        return content
    }

    public var family: RedisFamily? {
        switch content {
        case .nothing: nil
        case .string: .string
        case .hash: .hash
        case .set: .set
        case .sortedSet: .sortedSet
        case .sketch: .sketch
        case .list: .list
        }
    }
}

extension RedisValue: Canonical {
    /// The end, the family, and what is there.
    public func append(to out: inout ByteBuffer) {
        out.writeEnd(until)
        out.writeInteger(family?.rawValue ?? 0)
        switch content {
        case .nothing: break
        case .string(let value): value.append(to: &out)
        case .hash(let pairs): pairs.append(to: &out)
        case .set(let members), .list(let members): members.append(to: &out)
        case .sortedSet(let scores): scores.append(to: &out)
        case .sketch(let sketch): sketch.append(to: &out)
        }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        until = try reader.end()
        let family = try reader.byte("family")
        switch RedisFamily(rawValue: family) {
        case nil:
            guard family == 0, until == nil else { throw reader.fault("there is no family \(family)") }
            content = .nothing
        case .string: content = .string(try ByteBuffer(from: &reader))
        case .hash:
            let pairs = try [RedisPair](from: &reader)
            try reader.expectAscending(pairs, "fields") { $0.name.isOrderedBefore($1.name) }
            content = .hash(pairs)
        case .set:
            let members = try [ByteBuffer](from: &reader)
            try reader.expectAscending(members, "members") { $0.isOrderedBefore($1) }
            content = .set(members)
        case .sortedSet:
            let scores = try [RedisScore](from: &reader)
            try reader.expectAscending(scores, "members", by: RedisScore.isOrdered)
            content = .sortedSet(scores)
        case .sketch: content = .sketch(try DistinctSketch(from: &reader))
        case .list: content = .list(try [ByteBuffer](from: &reader))
        }
    }
}

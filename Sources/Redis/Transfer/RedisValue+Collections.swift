// Collections in the order in which a read returns them, and with each name once, so that equal ones compare equal.

import CoterieRedisTypes
import NIOCore

extension RedisValue.Content {
    package static func hash(of pairs: [RedisPair]) -> Self { .hash(pairs.lastOfEach(\.name)) }
    package static func set(of members: [ByteBuffer]) -> Self { .set(members.lastOfEach { $0 }) }

    package static func sortedSet(of scores: [RedisScore]) -> Self {
        .sortedSet(scores.lastOfEach(\.member).sorted(by: RedisScore.isOrdered))
    }

    /// - Parameter items: what `HSCAN`, `SSCAN`, `ZSCAN` or `LRANGE` have answered.
    package init(_ kind: CollectionKind, items: [ByteBuffer]) throws(RedisKeyFault) {
        let pairs = stride(from: 1, to: items.count, by: 2).lazy.map { (items[$0 - 1], items[$0]) }
        switch kind {
        case _ where items.isEmpty: self = .nothing
        case .list: self = .list(items)
        case .hash: self = .hash(of: pairs.map { RedisPair($0, $1) })
        case .set: self = .set(of: items)
        case .zset:
            self = .sortedSet(
                of: try Array(pairs).map { (member, text) throws(RedisKeyFault) in
                    guard let score = Double(String(buffer: text)) else {
                        throw RedisKeyFault("a score is not a number")
                    }
                    return RedisScore(member, score)
                })
        }
    }

    /// With the named elements of another collection of the same kind, which count as later.
    package func adding(_ other: Self) -> Self {
        switch (self, other) {
        case (.hash(let old), .hash(let new)) where !new.isEmpty: .hash(of: old + new)
        case (.set(let old), .set(let new)) where !new.isEmpty: .set(of: old + new)
        case (.sortedSet(let old), .sortedSet(let new)) where !new.isEmpty: .sortedSet(of: old + new)
        default: self
        }
    }
}

extension RedisValue {
    /// The one plain write that gives a key this value; nil unless it is a string.
    package var assignment: RedisOperation? {
        guard case .string(let text) = content else { return nil }
        return .assign(text, until.map { .until($0) } ?? .forEver)
    }
}

// A sorted set is a collection whose values are scores. Ranks count from the least score, and among equal scores from the least name.

import CoterieRedisTypes
import NIOCore

/// The members of a sorted set, by name and by rank. It is valid until its command ends.
package struct SortedSet {
    /// For counts, removals, drawing and scans. `RedisPair.scored` reads a pair's score.
    package let members: Members

    package var count: Int { members.store.ranks }

    package func scores(of names: [ByteBuffer]) throws(RESPError) -> [Double?] {
        zip(names, try members.values(of: names)).map { name, value in value.map { RedisPair(name, $0).scored.score } }
    }

    /// Assigns scores; of several for one member the last. Returns how many members are new.
    @discardableResult
    package func put(_ scores: [RedisScore]) throws(RESPError) -> Int { try members.put(scores.map(\.pair)) }

    /// Assigns the `sum` of a score and an `amount`. A plain write adds the amount instead, so that concurrent ones all count.
    /// - Returns: the score. A plain write adds decimals, so its sum may differ in the last place.
    package func put(_ sum: RedisScore, adding amount: Double) throws(RESPError) -> Double {
        try members.put(sum.pair, or: .addToScore(of: sum.member, amount, []))
        return try scores(of: [sum.member])[0] ?? sum.score
    }

    package func rank(of name: ByteBuffer) throws(RESPError) -> Int? {
        guard let score = try scores(of: [name])[0] else { return nil }
        return try members.store.rank(of: RedisScore(name, score))
    }

    /// How many members have a lesser score.
    package func count(below score: Double) throws(RESPError) -> Int { try members.store.count(below: score) }

    /// How many members have a lesser name. As in Redis, that means something only if all have one score.
    package func count(before name: ByteBuffer) throws(RESPError) -> Int { try members.store.count(before: name) }

    /// - Parameter ranks: within `0 ..< count`.
    package func scores(in ranks: Range<Int>) throws(RESPError) -> [RedisScore] {
        ranks.isEmpty ? [] : try members.store.scores(in: ranks)
    }
}

extension RedisScore {
    var pair: RedisPair { RedisPair(member, ByteBuffer(integer: score.bitPattern)) }
}

extension RedisPair {
    /// Of a sorted set.
    package var scored: RedisScore {
        RedisScore(name, Double(bitPattern: value.getInteger(at: value.readerIndex) ?? 0))
    }
}

// A sorted set is not kept sorted. A rank is counted, and only as many members are sorted as are asked for.
//
// What must hold: it tells what the sorted whole would (`RedisValue`).

import NIOCore

/// The members of a sorted set with their scores, in the order of `RedisScore.isOrdered`.
package struct RedisRanking {
    private let members: NameTable
    /// By the members' numbers: in no order.
    package let scores: [Double]

    /// - Parameter table: of a sorted set.
    package init(_ table: RedisTable) { (members, scores) = (table.names, table.scores) }

    /// How many come before the member; nil where it is none. O(members).
    package func rank(of member: ByteBuffer, isReversed: Bool) -> Int? {
        members.number(of: member).map { member in scores.indices.count { precedes($0, member, isReversed) } }
    }

    /// Of those whose scores fit, at most `limit` behind the first `offset`. O(members × log(offset + limit)).
    package func page(
        offset: Int, limit: Int, isReversed: Bool, where fits: (Double) -> Bool = { _ in true }
    ) -> [RedisScore] {
        guard limit > 0, offset < scores.count else { return [] }
        let wanted = offset + min(limit, scores.count - offset)
        var first: [Int] = []
        var last: Int?
        for member in scores.indices where fits(scores[member]) {
            if let last, precedes(last, member, isReversed) { continue }
            first.append(member)
            guard first.count == 2 * wanted else { continue }
            first.sort { precedes($0, $1, isReversed) }
            first.removeLast(wanted)
            last = first.last
        }
        first.sort { precedes($0, $1, isReversed) }
        return first.prefix(wanted).dropFirst(offset).map { RedisScore(members[$0], scores[$0]) }
    }

    @inline(__always)
    private func precedes(_ a: Int, _ b: Int, _ isReversed: Bool) -> Bool {
        let (a, b) = isReversed ? (b, a) : (a, b)
        return scores[a] != scores[b] ? scores[a] < scores[b] : members.isOrdered(a, before: b)
    }
}

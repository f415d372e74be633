// A sorted set is not kept sorted. A rank is counted, and only as many members are sorted as are asked for.
//
// What must hold: it tells what the sorted whole would (`RedisValue`).

import CoterieCausality
import NIOCore

/// The members of a sorted set with their scores, in the order of `RedisScore.isOrdered`.
package struct RedisRanking {
    private var members: NameTable
    /// By the members' numbers: in no order.
    package private(set) var scores: [Double] = []

    /// O(live dots). A member that has one assignment and nothing else is not decoded.
    package init(_ object: CausalObject) throws(TypeFault) {
        members = NameTable(expecting: object.siblings.count)
        // Of each sibling.
        var numbers: [Int?] = []
        numbers.reserveCapacity(object.siblings.count)
        var isPlain: [Bool] = []
        for page in object.siblings.pages {
            for slot in page.indices {
                page[slot].payload.withUnsafeReadableBytes { payload in
                    guard case (.sortedSet, let name)? = RedisEntry.name(in: payload) else {
                        return numbers.append(nil)
                    }
                    let member = members.insert(name)
                    numbers.append(member)
                    guard member == scores.count else { return isPlain[member] = false }
                    let score = RedisEntry.assignedScore(in: payload)
                    scores.append(RedisScore.normal(score ?? 0))
                    isPlain.append(score != nil)
                }
            }
        }
        guard isPlain.contains(false) else { return }
        let state = try RedisState(object, .outline)
        var readings = Array(repeating: RedisReading(), count: scores.count)
        var next = numbers.makeIterator()
        try object.siblings.visit { (sibling) throws(TypeFault) in
            guard case let member?? = next.next(), !isPlain[member] else { return }
            state.add(RedisState.Live(dot: sibling.dot, entry: try RedisEntry(sibling)), to: &readings[member])
        }
        for member in scores.indices where !isPlain[member] {
            scores[member] = RedisScore.normal(readings[member].score ?? 0)
        }
    }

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

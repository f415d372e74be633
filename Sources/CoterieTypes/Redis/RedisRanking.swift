// A sorted set is not kept sorted. A rank is counted, and only as many members are sorted as are asked for.
//
// What must hold: it tells what the sorted whole would (`RedisValue`), whichever states it has followed before.

import CoterieCausality
import NIOCore

/// The members of a sorted set with their scores, in the order of `RedisScore.isOrdered`.
package struct RedisRanking {
    private var object: CausalObject
    private var members: NameTable
    /// By the members' numbers: in no order. Not a number for one that has left, which so precedes none.
    private var scores: [Double]
    package private(set) var count: Int

    /// With changes in more than one of so many entries it begins anew.
    private static let shareOfChanges = 4

    /// O(live dots).
    package init(_ object: CausalObject) throws(TypeFault) {
        let table = try RedisTable(of: .sortedSet, in: object)
        (self.object, members, scores, count) = (object, table.names, table.scores, table.scores.count)
    }

    /// Becomes that of another state of the same key, earlier or later. Only members whose entries differ are read.
    package mutating func follow(_ next: CausalObject) throws(TypeFault) {
        let changes = next.siblings.differing(from: object.siblings)
        // A note of what was taken does not say of which member.
        guard changes.count + scores.count - count <= next.siblings.count / Self.shareOfChanges,
            !changes.contains(where: { $0.kind == RedisEntry.takenKind })
        else { return self = try Self(next) }
        var changed = NameTable()
        for sibling in changes {
            sibling.payload.withUnsafeReadableBytes {
                if case (.sortedSet, let name)? = RedisEntry.name(in: $0) { _ = changed.insert(name) }
            }
        }
        if !changed.isEmpty { try read(changed, of: next) }
        object = next
    }

    private mutating func read(_ names: NameTable, of object: CausalObject) throws(TypeFault) {
        let table = try RedisTable(of: .sortedSet, in: RedisUnion.projection(of: object, onto: Array(names)))
        for number in names.indices {
            let (member, place) = names.withName(number) { (members.insert($0), table.names.number(of: $0)) }
            if member == scores.count { scores.append(.nan) }
            count += (place == nil ? 0 : 1) - (scores[member].isNaN ? 0 : 1)
            scores[member] = place.map { table.scores[$0] } ?? .nan
        }
    }

    /// About what it holds on to, in bytes.
    package var memory: Int { object.memory + members.memory + scores.capacity * MemoryLayout<Double>.stride }

    /// Of those whose scores fit. O(members).
    package func count(where fits: (Double) -> Bool) -> Int { scores.count { !$0.isNaN && fits($0) } }

    /// How many come before the member; nil where it is none. O(members).
    package func rank(of member: ByteBuffer, isReversed: Bool) -> Int? {
        guard let member = members.number(of: member), !scores[member].isNaN else { return nil }
        return scores.indices.count { precedes($0, member, isReversed) }
    }

    /// Of those whose scores fit, at most `limit` behind the first `offset`. O(members × log(offset + limit)).
    package func page(
        offset: Int, limit: Int, isReversed: Bool, where fits: (Double) -> Bool = { _ in true }
    ) -> [RedisScore] {
        guard limit > 0, offset < count else { return [] }
        let wanted = offset + min(limit, count - offset)
        var first: [Int] = []
        var last: Int?
        for member in scores.indices {
            if let last, precedes(last, member, isReversed) { continue }
            guard !scores[member].isNaN, fits(scores[member]) else { continue }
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

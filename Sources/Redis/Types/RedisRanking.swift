// A sorted set is not stored sorted. At first a rank is counted, and only as many members are sorted as are asked for. A ranking that is used
// again and again sorts all once, and keeps them so.
//
// What must hold: it tells what the sorted whole would (`RedisValue`), whichever states it has followed before.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The members of a sorted set with their scores, in the order of `RedisScore.isOrdered`.
package struct RedisRanking {
    private var object: CausalObject
    private var members: NameTable
    /// By the members' numbers: in no order. Not a number for one that has left, which so precedes none.
    private var scores: [Double]
    package private(set) var count: Int
    /// The numbers of those that are there, ascending; empty until it pays.
    private var order: [Int32] = []
    private var statesFollowed = 0

    /// To sort costs as much as some dozens of looks at all.
    private static let statesUntilSorted = 16
    /// Each shifts a part of the order; with more at once it is given up.
    private static let mostMoves = 1_024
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
        guard changes.count + scores.count - count <= next.siblings.count / Self.shareOfChanges else {
            return self = try Self(next)
        }
        var changed = NameTable()
        for sibling in try changes + Self.tallies(in: next, notedBy: changes) {
            sibling.payload.withUnsafeReadableBytes {
                if case (.sortedSet, let name)? = RedisEntry.name(in: $0) { _ = changed.insert(name) }
            }
        }
        if changed.count > Self.mostMoves { (order, statesFollowed) = ([], 0) }
        if !changed.isEmpty { try read(changed, of: next) }
        object = next
        statesFollowed += 1
        if order.isEmpty, statesFollowed >= Self.statesUntilSorted { sort() }
    }

    /// Those that are the same, while a note about them has come or gone. Mostly a note comes as its tally goes, and nothing is looked for.
    private static func tallies(in object: CausalObject, notedBy changes: [Sibling]) throws(TypeFault) -> [Sibling] {
        var origins = Set(try RedisNotes.taken(by: changes.filter(\.isNote)).keys)
        origins.subtract(changes.lazy.compactMap(\.tallyOrigin))
        return origins.isEmpty ? [] : object.siblings.filter { $0.tallyOrigin.map(origins.contains) ?? false }
    }

    private mutating func read(_ names: NameTable, of object: CausalObject) throws(TypeFault) {
        let table = try RedisTable(of: .sortedSet, in: RedisUnion.projection(of: object, named: names))
        for number in names.indices {
            let (member, place) = names.withName(number) { (members.insert($0), table.names.number(of: $0)) }
            if member == scores.count { scores.append(.nan) }
            move(member, to: place.map { table.scores[$0] } ?? .nan)
        }
    }

    private mutating func move(_ member: Int, to score: Double) {
        let isSorted = !order.isEmpty
        if isSorted, !scores[member].isNaN { order.remove(at: place(of: member)) }
        count += (score.isNaN ? 0 : 1) - (scores[member].isNaN ? 0 : 1)
        scores[member] = score
        if isSorted, !score.isNaN { order.insert(Int32(member), at: place(of: member)) }
    }

    /// By names first, which is quicker than to compare those of equal scores: the second sort is stable.
    private mutating func sort() {
        let byName = members.ascending(scores.indices.filter { !scores[$0].isNaN })
        order = byName.map { (score: scores[$0], member: Int32($0)) }.sorted { $0.score < $1.score }.map(\.member)
    }

    /// About what it holds on to, in bytes.
    package var memory: Int { object.memory + members.memory + 8 * scores.capacity + 4 * order.capacity }
}

// MARK: Answers. Once it is sorted each takes O(log members), and the time for what it tells.

extension RedisRanking {
    /// Of those with such scores. O(members).
    package func count(in range: ClosedRange<Double>) -> Int {
        order.isEmpty ? scores.count(where: range.contains) : sorted(in: range).count
    }

    /// How many come before the member; nil where it is none. O(members).
    package func rank(of member: ByteBuffer, isReversed: Bool) -> Int? {
        guard let member = members.number(of: member), !scores[member].isNaN else { return nil }
        let rank = order.isEmpty ? scores.indices.count { precedes($0, member) } : place(of: member)
        return isReversed ? count - 1 - rank : rank
    }

    /// Of those with such scores, at most `limit` behind the first `offset`. O(members × log(offset + limit)).
    package func page(
        offset: Int, limit: Int, isReversed: Bool, in range: ClosedRange<Double> = -.infinity ... .infinity
    ) -> [RedisScore] {
        guard limit > 0, offset < count else { return [] }
        func told(_ member: Int) -> RedisScore { RedisScore(members[member], scores[member]) }
        let wanted = offset + min(limit, count - offset)
        if order.isEmpty { return first(wanted, in: range, isReversed).dropFirst(offset).map(told) }
        let all = sorted(in: range)
        return isReversed
            ? all.suffix(wanted).dropLast(offset).reversed().map { told(Int($0)) }
            : all.prefix(wanted).dropFirst(offset).map { told(Int($0)) }
    }

    @inline(__always)
    private func first(_ wanted: Int, in range: ClosedRange<Double>, _ isReversed: Bool) -> ArraySlice<Int> {
        var first: [Int] = []
        var last: Int?
        for member in scores.indices {
            if let last, precedes(last, member, isReversed) { continue }
            guard range.contains(scores[member]) else { continue }
            first.append(member)
            guard first.count == 2 * wanted else { continue }
            first.sort { precedes($0, $1, isReversed) }
            first.removeLast(wanted)
            last = first.last
        }
        first.sort { precedes($0, $1, isReversed) }
        return first.prefix(wanted)
    }

    private func sorted(in range: ClosedRange<Double>) -> ArraySlice<Int32> {
        let start = order.indices.partitionPoint { scores[Int(order[$0])] < range.lowerBound }
        return order[start ..< order.indices.partitionPoint { scores[Int(order[$0])] <= range.upperBound }]
    }

    /// In the order: where it is, or would be.
    private func place(of member: Int) -> Int { order.indices.partitionPoint { precedes(Int(order[$0]), member) } }

    @inline(__always)
    private func precedes(_ a: Int, _ b: Int, _ isReversed: Bool = false) -> Bool {
        let (a, b) = isReversed ? (b, a) : (a, b)
        return scores[a] != scores[b] ? scores[a] < scores[b] : members.isOrdered(a, before: b)
    }
}

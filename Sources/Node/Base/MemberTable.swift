// Values by member, in two sorted arrays. A request looks up its owners a dozen times, and searching a few numbers is faster than hashing.

import CoteriePrimitives

/// A dictionary of few members. Its order is that of the members' numbers.
@usableFromInline package struct MemberTable<Value> {
    /// Ascending.
    @usableFromInline package internal(set) var keys: [MemberNumber] = []
    @usableFromInline package internal(set) var values: [Value] = []

    package init() {}

    @inlinable package var count: Int { keys.count }
    @inlinable package var isEmpty: Bool { keys.isEmpty }

    /// O(log members); to insert and to remove, O(members).
    @inlinable package subscript(member: MemberNumber) -> Value? {
        @inline(__always) get {
            let (place, isThere) = find(member)
            return isThere ? values[place] : nil
        }
        set {
            let (place, isThere) = find(member)
            switch (newValue, isThere) {
            case (let value?, true): values[place] = value
            case (let value?, false):
                keys.insert(member, at: place)
                values.insert(value, at: place)
            case (nil, true):
                keys.remove(at: place)
                values.remove(at: place)
            case (nil, false): break
            }
        }
    }

    @inlinable @inline(__always)
    func find(_ member: MemberNumber) -> (place: Int, isThere: Bool) {
        // Counting has no branch to mispredict.
        let place =
            keys.count <= 8
            ? keys.reduce(0) { $0 &+ ($1 < member ? 1 : 0) } : keys.indices.partitionPoint { keys[$0] < member }
        return (place, place < keys.count && keys[place] == member)
    }
}

extension MemberTable: Equatable where Value: Equatable {}
extension MemberTable: Sendable where Value: Sendable {}

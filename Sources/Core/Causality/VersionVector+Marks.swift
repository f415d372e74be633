// The first step of retiring an entry of a context (Rules, section 4, rule 15): a write *marks* it. The mark is a further entry, with
// the same counter, under an identity that mints nothing. So it is merged, stored and handed to clients like any entry.
//
// What must hold: **a mark comes with its entry, and none of the dots that it marks is live.**

import CoteriePrimitives

extension ReplicaID {
    /// Whether it stands for the mark of another identity.
    @inlinable package var isMark: Bool { incarnation.sub & 1 << 29 != 0 }

    /// An identity's mark, or a mark's identity.
    fileprivate var counterpart: ReplicaID {
        ReplicaID(member: member, incarnation: Incarnation(nonce: incarnation.nonce, sub: incarnation.sub ^ 1 << 29))
    }
}

extension VersionVector {
    /// O(count).
    package var hasMarks: Bool { !allSatisfy { !$0.replica.isMark } }

    /// For each mark, the last event that it marks.
    package var marked: VersionVector {
        guard hasMarks else { return VersionVector() }
        return VersionVector(entries.filter(\.replica.isMark).map { Dot($0.replica.counterpart, $0.counter) })
    }

    /// Without marks and the entries that they mark. Two states of a key are the same if these are equal, whichever has dropped marked
    /// entries: the write that marks an entry has seen it, so its own dot stands for it.
    package var unmarked: VersionVector { hasMarks ? VersionVector(lastDots.filter { !isMarkOrMarked($0) }) : self }

    /// Marks the entry that ends at this dot.
    package mutating func mark(_ last: Dot) { observe(Dot(last.replica.counterpart, last.counter)) }

    /// Without the marks of these identities, and the entries that they mark. An entry that has grown beyond its mark stays.
    package func retiring(_ retires: (ReplicaID) -> Bool) -> VersionVector {
        VersionVector(
            lastDots.filter { !isMarkOrMarked($0) || !retires($0.replica.isMark ? $0.replica.counterpart : $0.replica) }
        )
    }

    private func isMarkOrMarked(_ last: Dot) -> Bool {
        last.replica.isMark || self[last.replica.counterpart] >= last.counter
    }
}

// A fallback's identities, and the dots that it mints (Rules, section 4, rule 13). Each group has one identity at a time, which ends when
// this node may have forgotten one of its dots. The incarnation numbers are disjoint from those that this member uses as an owner.
//
// Identities are per group, so that a delivery in one group ends no identity in another. A key's context grows by one entry for each
// identity that wrote it.

import CoterieCausality
import CoteriePrimitives

struct FallbackMinter {
    private let member: MemberNumber
    private let nonce: UInt64
    private var lives: UInt32 = 0
    private var current: [Group: (identity: ReplicaID, last: UInt64)] = [:]

    init(member: MemberNumber, nonce: UInt64) {
        self.member = member
        self.nonce = nonce
    }

    /// The group's present identity; nil if the next dot begins a new one.
    func identity(in group: Group) -> ReplicaID? { current[group]?.identity }

    /// The dot that is minted next.
    func next(in group: Group) -> Dot {
        if let (identity, last) = current[group] { return Dot(identity, last + 1) }
        return Dot(ReplicaID(member: member, incarnation: Incarnation(nonce: nonce, sub: 1 << 31 + lives)), 1)
    }

    /// Mints one or more new dots.
    mutating func mint(_ count: Int = 1, in group: Group) -> DotRun {
        let run = DotRun(next(in: group), count: count)
        if current[group] == nil { lives += 1 }
        current[group] = (run.replica, run.last.counter)
        return run
    }

    /// Ends the group's identity, or skips the one that it would have got next.
    mutating func renew(in group: Group) {
        if current.removeValue(forKey: group) == nil { lives += 1 }
    }

    /// Ends the identities of all groups of a partition.
    mutating func renew(in partition: PartitionIndex) {
        for group in current.keys where group.partition == partition { current[group] = nil }
    }

    mutating func renewAll() { current.removeAll() }
}

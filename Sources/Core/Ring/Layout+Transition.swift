// What a layout says about a transition that is under way: which slots are handed over, to whom, and who must have what
// meanwhile (Rules, section 7). Of each partition's moves only the first is under way; the next begins with the version
// that finalises it, so that never more than one of a partition's slots depends on two members, or waits for a fence. And of
// many partitions only some hand over at a time: where a slot does, each write goes to one member more.

import CoteriePrimitives

extension Layout {
    /// What the transition has still to do, ascending. Empty: no transition.
    public var moves: [SlotMove] { parts.content.moves }

    /// Of how many partitions a slot is under way at a time; nil: of all that have one to hand over.
    public var partitionsAtOnce: Int? { parts.content.partitionsAtOnce }

    /// Slots whose owner this version replaced, because it finalised their moves; at most one of each partition, ascending.
    /// Their acknowledgements wait for a fence, and the next version waits for all fences.
    public var dropped: [DroppedSlot] { parts.content.dropped }

    /// The number of the next member that joins. Numbers are never reused, so it may be far above the greatest there is.
    public var nextMember: MemberNumber { parts.content.nextMember }

    /// The move that is under way in a partition. O(1).
    @inlinable public func handover(in partition: PartitionIndex) -> SlotMove? {
        parts.underWay.isEmpty ? nil : parts.underWay[Int(partition.rawValue)]
    }

    /// The move that is under way in a group: that of its partition, if the slot is one of the group's first n. O(1).
    @inlinable public func handover(in group: Group) -> SlotMove? {
        guard let move = handover(in: group.partition), move.slot < Int(group.n) else { return nil }
        return move
    }

    /// Who is taking over a slot: it acknowledges a write together with the owner. Nil for a slot whose move is not under
    /// way, or not yet. O(1).
    @inlinable public func successor(of partition: PartitionIndex, slot: Int) -> MemberNumber? {
        guard let move = handover(in: partition), move.slot == slot else { return nil }
        return move.to
    }

    /// The owners of a group's n slots, then the successor where there is one: whoever must have an event before its index
    /// entry may go. O(1) without a successor, else O(n).
    @inlinable public func holders(of group: Group) -> [MemberNumber] {
        let owners = preferenceList(for: group).primaries
        guard let move = handover(in: group) else { return owners }
        return owners + [move.to]
    }

    /// Members that may go: they are leaving or lost, and no slot is theirs. `dismissing()` lets them go. O(slots).
    public var departed: [MemberNumber] {
        let leaving = members.filter { $0.standing != .staying }.map(\.number)
        return leaving.isEmpty ? [] : leaving.filter { !owners.contains($0) }
    }
}

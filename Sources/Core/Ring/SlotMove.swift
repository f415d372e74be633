// What a version of the layout changes: slots that are to be handed over, and those that just were.

import CoteriePrimitives

/// One slot that a transition hands over, from its present owner. Ascending by partition, then slot.
public struct SlotMove: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let partition: PartitionIndex
    public let slot: Int
    /// The successor; no owner of any of the partition's slots.
    public let to: MemberNumber

    @inlinable public init(partition: PartitionIndex, slot: Int, to: MemberNumber) {
        self.partition = partition
        self.slot = slot
        self.to = to
    }

    public static func < (a: Self, b: Self) -> Bool {
        (a.partition, a.slot, a.to) < (b.partition, b.slot, b.to)
    }

    public var description: String { "\(partition) slot \(slot) to \(to)" }
}

/// A member that lost a slot in this very version; who has it now is the slot's owner. Ascending by partition, then slot.
///
/// The slot's acknowledgements wait until the member is known to have learnt the version: a coordinator that still has
/// the old layout would else read a quorum without the new owner, and miss a write that this one acknowledged.
public struct DroppedSlot: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let partition: PartitionIndex
    public let slot: Int
    /// No owner of any of the partition's slots.
    public let member: MemberNumber

    @inlinable public init(partition: PartitionIndex, slot: Int, member: MemberNumber) {
        self.partition = partition
        self.slot = slot
        self.member = member
    }

    public static func < (a: Self, b: Self) -> Bool {
        (a.partition, a.slot, a.member) < (b.partition, b.slot, b.member)
    }

    public var description: String { "\(partition) slot \(slot) from \(member)" }
}

// What must hold of a layout's moves and dropped slots.

import CoteriePrimitives

extension LayoutCheck {
    /// Successors stay, are no owners of their partition, and succeed in one slot of it; who was dropped has no part in the
    /// partition any more; no member has a number that a later one may get.
    static func transition(_ layout: Layout.Content) throws(LayoutError) {
        if let last = layout.members.last, last.number >= layout.nextMember {
            throw .nextMemberTooLow(layout.nextMember, greatest: last.number)
        }
        if let atOnce = layout.partitionsAtOnce, !(1 ..< layout.movingPartitions).contains(atOnce) {
            throw .badPartitionsAtOnce(atOnce, moving: layout.movingPartitions)
        }
        guard !layout.moves.isEmpty || !layout.dropped.isEmpty else { return }
        var staying: [MemberNumber: Bool] = [:]
        for member in layout.members { staying[member.number] = member.standing == .staying }
        // Whoever has or gets a slot in the partition at hand.
        var party: [MemberNumber] = []
        var last: SlotMove?
        for move in layout.moves {
            try slot(move.slot, of: move.partition, layout)
            if last?.partition != move.partition { party = owners(of: move.partition, layout) }
            if last?.partition == move.partition, last?.slot == move.slot {
                throw .slotMovedTwice(move.partition, slot: move.slot)
            }
            guard staying[move.to] == true else { throw .badSuccessor(move, reason: .notStaying) }
            guard !party.contains(move.to) else { throw .badSuccessor(move, reason: .inPartition) }
            party.append(move.to)
            last = move
        }
        try dropped(layout, known: staying)
    }

    private static func dropped(_ layout: Layout.Content, known: [MemberNumber: Bool]) throws(LayoutError) {
        guard !layout.dropped.isEmpty else { return }
        let successors = Set(layout.moves.map { PartitionMember(partition: $0.partition, member: $0.to) })
        for (index, dropped) in layout.dropped.enumerated() {
            try slot(dropped.slot, of: dropped.partition, layout)
            let isRepeated = index > 0 && layout.dropped[index - 1].partition == dropped.partition
            let place = PartitionMember(partition: dropped.partition, member: dropped.member)
            guard known[dropped.member] != nil, !isRepeated, !successors.contains(place),
                !owners(of: dropped.partition, layout).contains(dropped.member)
            else { throw .badDroppedSlot(dropped) }
        }
    }

    private static func slot(_ slot: Int, of partition: PartitionIndex, _ layout: Layout.Content) throws(LayoutError) {
        guard Int(partition.rawValue) < layout.partitionCount, slot >= 0, slot < layout.replicas else {
            throw .noSuchSlot(partition, slot: slot)
        }
    }

    private static func owners(of partition: PartitionIndex, _ layout: Layout.Content) -> [MemberNumber] {
        let first = layout.position(partition, 0)
        return Array(layout.owners[first ..< first + layout.replicas])
    }
}

private struct PartitionMember: Hashable {
    let partition: PartitionIndex
    let member: MemberNumber
}

// What every layout holds at all times; tests and the simulator call it at each step (INV 32 for the lists).

import CoteriePrimitives

extension Layout {
    /// Traps, with the values, where the layout contradicts itself. O(partitions × replicas × members).
    public func checkInvariants() {
        precondition(epoch.rawValue >= 1, "the first epoch is 1, not \(epoch)")
        precondition(owners.count == partitionCount * replicas, "\(owners.count) owners")
        precondition(zip(members, members.dropFirst()).allSatisfy { $0.number < $1.number }, "members unsorted")
        precondition(zip(bucketTypes, bucketTypes.dropFirst()).allSatisfy { $0.name < $1.name }, "types unsorted")
        let everyone = members.map(\.number)
        precondition(everyone.allSatisfy { $0 < nextMember }, "the next member would be \(nextMember) of \(everyone)")
        checkTransition()
        for partition in partitions {
            let slots = slots(of: partition)
            precondition(slots.count == replicas, "\(partition) has \(slots.count) slots")
            for (slot, owner) in slots.enumerated() {
                precondition(self.owner(of: partition, slot: slot) == owner, "\(partition) slot \(slot)")
            }
            for n in 1 ... replicas {
                let group = Group(partition: partition, n: UInt8(n))
                let list = preferenceList(for: group)
                precondition(list.primaries.sorted() == slots.prefix(n).sorted(), "\(group): \(list), slots \(slots)")
                precondition((list.primaries + list.fallbacks).sorted() == everyone, "\(group): \(list)")
            }
            let arc = arc(of: partition)
            precondition(self.partition(forHash: arc.lowerBound) == partition, "\(partition) begins at \(arc)")
            precondition(self.partition(forHash: arc.upperBound) == partition, "\(partition) ends at \(arc)")
        }
    }

    /// A successor owns nothing of its partition; of each partition at most one move is under way, the first, and of as many
    /// partitions as the layout says; who was dropped has no part in the partition.
    private func checkTransition() {
        var underWay = 0
        for (index, move) in moves.enumerated() {
            let isFirst = index == 0 || moves[index - 1].partition != move.partition
            precondition(index == 0 || moves[index - 1] < move, "moves unsorted at \(move)")
            precondition(!slots(of: move.partition).contains(move.to), "\(move): it owns another slot")
            precondition(member(move.to)?.standing == .staying, "\(move): it does not stay")
            if let successor = successor(of: move.partition, slot: move.slot) {
                precondition(isFirst && successor == move.to, "\(move) is not in turn")
                underWay += 1
            }
        }
        let expected = partitionsAtOnce ?? parts.content.movingPartitions
        precondition(underWay == expected, "\(underWay) moves are under way, not \(expected)")
        for dropped in dropped {
            precondition(!slots(of: dropped.partition).contains(dropped.member), "\(dropped): it owns another slot")
        }
    }
}

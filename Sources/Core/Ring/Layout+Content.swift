// What a layout says, and nothing that follows from it: the one list of its fields, from which its tables, its bytes and
// the next version are made.

import CoteriePrimitives

extension Layout {
    /// Members by rising number, bucket types by rising name, moves and dropped slots by rising slot.
    @usableFromInline struct Content: Hashable, Sendable {
        @usableFromInline var clusterName: String
        @usableFromInline var hashKey: HashKey
        @usableFromInline var epoch: Epoch
        @usableFromInline var partitionCount: Int
        @usableFromInline var replicas: Int
        @usableFromInline var members: [Member]
        @usableFromInline var bucketTypes: [BucketType]
        /// Slot s of partition p at `p * replicas + s`.
        @usableFromInline var owners: [MemberNumber]
        var moves: [SlotMove]
        /// Less than the partitions that `moves` names, or nil.
        var partitionsAtOnce: Int?
        var dropped: [DroppedSlot]
        var nextMember: MemberNumber
        var placesRedisBySlot: Bool

        /// `nextMember` nil takes the one behind the greatest there is.
        init(
            clusterName: String, hashKey: HashKey, epoch: Epoch, partitionCount: Int, replicas: Int,
            members: [Member], bucketTypes: [BucketType], owners: [MemberNumber], moves: [SlotMove],
            partitionsAtOnce: Int?, dropped: [DroppedSlot], nextMember: MemberNumber?, placesRedisBySlot: Bool
        ) {
            self.clusterName = clusterName
            self.hashKey = hashKey
            self.epoch = epoch
            self.partitionCount = partitionCount
            self.replicas = replicas
            self.members = members.sorted { $0.number < $1.number }
            self.bucketTypes = bucketTypes.sorted { $0.name < $1.name }
            self.owners = owners
            self.moves = moves.sorted()
            self.partitionsAtOnce = partitionsAtOnce
            self.dropped = dropped.sorted()
            self.nextMember = nextMember ?? Self.number(behind: self.members)
            self.placesRedisBySlot = placesRedisBySlot
        }

        /// What is still to be handed over, and of how many partitions at a time; nil: of all.
        mutating func hand(over moves: [SlotMove], partitionsAtOnce: Int? = nil) {
            self.moves = moves.sorted()
            self.partitionsAtOnce = partitionsAtOnce.flatMap { $0 < movingPartitions ? $0 : nil }
        }

        /// Partitions of which a slot is still to be handed over.
        var movingPartitions: Int {
            moves.indices.count { $0 == 0 || moves[$0].partition != moves[$0 - 1].partition }
        }

        /// The least number above those of all members, which are sorted. There is one: `LayoutLimits.memberNumber`.
        static func number(behind members: [Member]) -> MemberNumber {
            MemberNumber((members.last?.number.rawValue ?? 0) &+ 1)
        }

        /// Where a slot stands in `owners`.
        func position(_ partition: PartitionIndex, _ slot: Int) -> Int { Int(partition.rawValue) * replicas + slot }
    }
}

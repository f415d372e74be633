// Questions about a layout that several machines ask.

import CoteriePrimitives
import CoterieRing

extension Layout {
    /// Whether no version was decided since the cluster's creation.
    package var isFirst: Bool { epoch.rawValue <= 1 }

    /// The moves that are under way, at most one for each partition. Ascending.
    package var movesUnderWay: [SlotMove] { moves.filter { handover(in: $0.partition) == $0 } }

    /// Every partition with every n that a bucket type has. Ascending.
    package var groups: [Group] {
        let counts = (1 ... replicas).filter { n in bucketTypes.contains { $0.n == n } }
        var groups: [Group] = []
        groups.reserveCapacity(partitionCount * counts.count)
        for partition in partitions {
            for n in counts { groups.append(Group(partition: partition, n: UInt8(n))) }
        }
        return groups
    }

    /// The groups of one partition. Ascending.
    package func groups(of partition: PartitionIndex) -> [Group] {
        Set(bucketTypes.map { UInt8($0.n) }).sorted().map { Group(partition: partition, n: $0) }
    }

    /// Whether a group that a message names can exist under this layout.
    package func has(_ group: Group) -> Bool {
        group.n > 0 && Int(group.n) <= replicas && Int(group.partition.rawValue) < partitionCount
    }

    /// The key's group, also if its bucket type is dropped; nil if that is unknown.
    package func group(of key: ObjectKey) -> Group? { replicaCount(of: key).map { group(for: key, n: $0) } }

    /// The key of the `OperationLedger` that has the same bucket type and partition as this key. O(partitions).
    package func ledgerKey(for key: ObjectKey) -> ObjectKey {
        let (type, wanted) = (key.type, partition(for: key))
        var number: UInt32 = 0
        while true {
            let ledger = ObjectKey(reservedIn: type, number: number)
            if partition(for: ledger) == wanted { return ledger }
            number += 1
        }
    }

    /// Whether an operator has declared the member lost for good.
    package func isLost(_ member: MemberNumber) -> Bool { self.member(member)?.standing == .lost }
}

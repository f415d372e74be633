// What a node has of partitions in which it has no slot any more is removed in small steps, within the budget. Until nothing is left
// the node reports no round: its leftovers might be older than what the other members have forgotten (Rules, section 4, rule 8).
//
// What must hold: **nothing is removed by a layout that may be older than one which this store has had.** Rot may have taken the
// newest layout. If a later version has brought a partition here, one of its present owners has learnt such a version before. So a
// store that was ever opened with lost records first hears all those owners under a version that it knows. An owner that was expelled
// since has learnt nothing, but then all other members have, so after the loss the store hears a majority too.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage

/// Removes the records of lost partitions.
final class Leftovers: RepairPart {
    let context: RepairContext
    /// Partitions of which something is here that is not this node's.
    var partitions: Set<PartitionIndex> = []

    /// Requests wait while a step removes its keys.
    private static let keysPerStep = 256

    init(_ context: RepairContext) { self.context = context }

    var wasEverDoubtful: Bool { replica.metadata(MetadataName.doubted) != nil }

    /// The owners that may know of a version which this node has had and lost.
    func unheardOwners(of partition: PartitionIndex) -> [MemberNumber] {
        guard wasEverDoubtful else { return [] }
        return layout.slots(of: partition).filter {
            $0 != me && !view.transition.heard.contains($0) && !layout.isLost($0)
        }
    }

    /// The same of all partitions with leftovers. Ascending.
    var unheardOwners: [MemberNumber] { Set(partitions.flatMap(unheardOwners(of:))).sorted() }

    /// The groups of a partition that this node does not own, whatever the bucket types are.
    private func foreignGroups(of partition: PartitionIndex) -> [Group] {
        (1 ... layout.replicas).map { Group(partition: partition, n: UInt8($0)) }.filter { !view.owns($0) }
    }

    /// Beside a slot that this node owns, such records are what rot has brought back by taking their removal.
    func exist(in partition: PartitionIndex) -> Bool {
        foreignGroups(of: partition).flatMap(store.places).contains { store.count(in: $0) > 0 }
    }

    var keyCount: Int { partitions.flatMap(foreignGroups).reduce(0) { $0 + store.count(in: $1) } }

    /// One step. Returns the partitions of which nothing is left now.
    func remove(where mayBeEmptied: (PartitionIndex) -> Bool, _ now: Now, _ effects: inout Effects) -> [PartitionIndex]
    {
        guard !replica.disk.isReadOnly, context.mayBegin(.reclaim, now),
            service == .serving || (service == .rebuilding && view.isAcquainted)
        else { return [] }
        var (left, emptied) = (Self.keysPerStep, [PartitionIndex]())
        for partition in partitions.sorted() where mayBeEmptied(partition) {
            let before = left
            guard remove(from: partition, atMost: &left, &effects) else { break }
            if left < before { effects.append(.note(.partitionEmptied(partition))) }
            partitions.remove(partition)
            emptied.append(partition)
        }
        return emptied
    }

    private func remove(from partition: PartitionIndex, atMost left: inout Int, _ effects: inout Effects) -> Bool {
        for group in foreignGroups(of: partition).flatMap(store.places) {
            while store.count(in: group) > 0 {
                guard left > 0, context.budget.hasCredit(.reclaim) else { return false }
                let keys = store.keys(in: group, limit: left)
                do throws(StorageFailure) {
                    try store.removeLeftovers(keys, in: group)
                } catch {
                    effects.append(.note(.writesRefused(error)))
                    return false
                }
                for _ in keys { context.budget.spend(.reclaim, bytes: 0) }
                left -= keys.count
                if !IndexEntryKey.isGroup(group) { counters.leftoversRemoved += keys.count }
            }
        }
        return true
    }
}

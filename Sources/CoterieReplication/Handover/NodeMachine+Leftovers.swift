// What a node has of partitions in which it has no slot any more goes, in small steps, as far as the budget for background
// work does. A partition that it gets back is emptied first. Until nothing is left the node reports no round in the new
// epoch: what it holds might be older than what the others have forgotten (design, section 4, rule 8).
//
// What must hold: **nothing is removed by a layout that may be older than one which this store has had.** Rot may have taken the newest.
// Whatever a later version has brought of a partition, one of its present owners has learnt such a version before. So a store that
// was ever opened with lost records first hears them all under a version that it knows. One that was expelled since has learnt
// nothing, but then all others have: so after the loss it hears a majority, too.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

extension NodeMachine {
    /// So many keys are removed in one step, for which requests wait.
    private static let step = 256

    func removeLeftovers(_ now: Now, _ effects: inout Effects) {
        guard !transition.leftovers.isEmpty, transition.changes.isEmpty, !isReadOnly, mayBegin(.reclaim, now) else {
            return
        }
        guard service == .serving || (service == .refilling && isAcquainted) else { return }
        var left = Self.step
        for partition in transition.leftovers.sorted() where mayBeEmptied(partition) {
            let before = left
            guard remove(from: partition, atMost: &left, &effects) else { return }
            if left < before { effects.append(.note(.partitionEmptied(partition))) }
            transition.leftovers.remove(partition)
            guard var takeover = transition.takeovers[partition] else { continue }
            takeover.isCleared = true
            transition.takeovers[partition] = takeover
            note(takeover)
        }
        recordTransition(&effects)
        if transition.leftovers.isEmpty { reportRound(&effects) }
    }

    func mayBeEmptied(_ partition: PartitionIndex) -> Bool {
        transition.takeovers[partition]?.awaitsVersion != true && unheardOwners(of: partition).isEmpty
    }

    /// Those that may know of a version which this node has had, and lost.
    func unheardOwners(of partition: PartitionIndex) -> [MemberNumber] {
        guard wasEverDoubtful else { return [] }
        return layout.slots(of: partition).filter {
            $0 != me && !transition.heard.contains($0) && layout.member($0)?.standing != .lost
        }
    }

    private var wasEverDoubtful: Bool { engine.metadata(MetadataName.doubted) != nil }

    /// An earlier life may have had this version too, and have told the member that it had everything.
    func isHeardFirst(_ member: MemberNumber) {
        guard wasEverDoubtful else { return }
        for partition in transition.leftovers where layout.slots(of: partition).contains(member) {
            transition.takeovers[partition]?.awaitsVersion = true
        }
    }

    /// The groups of a partition that this node does not own, whatever the bucket types are.
    func foreignGroups(of partition: PartitionIndex) -> [Group] {
        let givesUpEarly = settings.omitted.contains(.keepingUntilDropped) && transition.isComplete(partition)
        return (1 ... layout.replicas).map { Group(partition: partition, n: UInt8($0)) }.filter {
            !layout.isOwner(me, of: $0) || givesUpEarly
        }
    }

    /// Whether anything of those is here. Beside a slot that it owns, that is what rot has brought back by taking its removal.
    func hasLeftovers(in partition: PartitionIndex) -> Bool {
        foreignGroups(of: partition).flatMap(engine.places).contains { engine.count(in: $0) > 0 }
    }

    /// Whether nothing is left of the partition.
    private func remove(
        from partition: PartitionIndex, atMost left: inout Int, _ effects: inout Effects
    ) -> Bool {
        for group in foreignGroups(of: partition).flatMap(engine.places) {
            while engine.count(in: group) > 0 {
                guard left > 0, background.hasCredit(.reclaim) else { return false }
                let keys = engine.keys(in: group, from: ByteBuffer(), limit: left)
                do throws(StorageFailure) {
                    try engine.apply(Batch(keys.map { Change(group: group, key: $0, action: .remove) }))
                } catch {
                    effects.append(.note(.writesRefused(error)))
                    return false
                }
                for key in keys {
                    background.spend(.reclaim, bytes: 0)
                    if let key = ObjectKey(encoded: key) { loads.changed(key) }
                }
                left -= keys.count
                counters.leftoversRemoved += keys.count
            }
        }
        return true
    }
}

// Whether this node may have missed acknowledged writes: it was away, it refused a write, or anti-entropy has found a gap.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The partitions in which this owner's objects may be stale (`OwnerWrites`, `ListingSource`).
package struct ReplicationLag {
    /// Anti-entropy needs three ticks to find a gap: a peer advertises its clock, this node notes it, and the third tick sees what has not
    /// come.
    private static let ticksToTell = 3

    /// All partitions are in doubt for this many more ticks.
    private var ticksLeft = 0
    /// For how many more ticks single partitions are in doubt.
    private var partitions: [PartitionIndex: Int] = [:]
    /// Large objects that have caught up in this tick. Reading them again for each update would move them whole while other owners write
    /// them.
    private var caughtUp: Set<ObjectKey> = []
    /// If no tick has come by then, this process was paused. After a pause, requests may be handled before the timer fires.
    private var overdue = Instant(nanoseconds: .max)

    @inline(__always)
    package func isEmpty(at now: Instant) -> Bool { ticksLeft == 0 && now < overdue && partitions.isEmpty }

    package func contains(_ partition: PartitionIndex, at now: Instant) -> Bool {
        now >= overdue || ticksLeft > 0 || partitions[partition] != nil
    }

    package func contains(_ key: ObjectKey, of partition: PartitionIndex, at now: Instant) -> Bool {
        contains(partition, at: now) && (now >= overdue || !caughtUp.contains(key))
    }

    /// Other owners may have written without this node, so all partitions are in doubt until anti-entropy can tell.
    mutating func doubtAll() { (ticksLeft, caughtUp) = (Self.ticksToTell, []) }

    package mutating func doubt(_ partition: PartitionIndex) { partitions[partition] = Self.ticksToTell }

    /// The store is not applied now, and other owners may make its quorum.
    mutating func miss(_ store: Store) {
        doubt(store.group.partition)
        caughtUp.remove(store.key)
    }

    /// Anti-entropy starts again, so each doubt gets its full number of ticks.
    mutating func prolong() {
        if ticksLeft > 0 { ticksLeft = Self.ticksToTell }
        partitions = partitions.mapValues { _ in Self.ticksToTell }
    }

    /// An anti-entropy tick. `lacking`: the partitions that lack more than what is in flight.
    package mutating func found(in lacking: [PartitionIndex], at now: Instant, nextWithin span: TimeSpan) {
        ticksLeft = now < overdue ? max(0, ticksLeft - 1) : Self.ticksToTell
        partitions = partitions.compactMapValues { $0 > 1 ? $0 - 1 : nil }
        partitions.merge(lacking.map { ($0, 1) }, uniquingKeysWith: max)
        (caughtUp, overdue) = ([], now + span)
    }

    package mutating func remove(_ key: ObjectKey) { caughtUp.insert(key.detached) }
}

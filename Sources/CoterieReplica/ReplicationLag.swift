// Whether this node may have missed writes that are acknowledged: it was away, has not taken one, or anti-entropy has found so.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Where this owner's objects may be old (OwnerWrites.swift, Listings.swift).
package struct ReplicationLag {
    /// Of anti-entropy: in one a peer tells all that it had, the next notes it, and the third sees what of it has not come.
    private static let ticksToTell = 3

    /// For so many more ticks all is in doubt.
    private var ticksLeft = 0
    /// The same of single partitions.
    private var partitions: [PartitionIndex: Int] = [:]
    /// Large objects that were read in this tick: whole ones would travel for each update while others write them.
    private var caughtUp: Set<ObjectKey> = []
    /// Where no tick has come by then, this process has stood still. Requests may be handled before that timer.
    private var overdue = Instant(nanoseconds: .max)

    @inline(__always)
    package func isEmpty(at now: Instant) -> Bool { ticksLeft == 0 && now < overdue && partitions.isEmpty }

    package func contains(_ partition: PartitionIndex, at now: Instant) -> Bool {
        now >= overdue || ticksLeft > 0 || partitions[partition] != nil
    }

    package func contains(_ key: ObjectKey, of partition: PartitionIndex, at now: Instant) -> Bool {
        contains(partition, at: now) && (now >= overdue || !caughtUp.contains(key))
    }

    /// Others may have written without this node: all is in doubt until anti-entropy can tell.
    mutating func doubtAll() { (ticksLeft, caughtUp) = (Self.ticksToTell, []) }

    package mutating func doubt(_ partition: PartitionIndex) { partitions[partition] = Self.ticksToTell }

    /// It is not taken now, and other owners may make its quorum.
    mutating func miss(_ store: Store) {
        doubt(store.group.partition)
        caughtUp.remove(store.key)
    }

    /// Anti-entropy begins anew: each doubt lasts until it can tell.
    mutating func prolong() {
        if ticksLeft > 0 { ticksLeft = Self.ticksToTell }
        partitions = partitions.mapValues { _ in Self.ticksToTell }
    }

    /// At a tick of anti-entropy: these partitions lack something that is not just on its way.
    package mutating func found(in lacking: [PartitionIndex], at now: Instant, nextWithin span: TimeSpan) {
        ticksLeft = now < overdue ? max(0, ticksLeft - 1) : Self.ticksToTell
        partitions = partitions.compactMapValues { $0 > 1 ? $0 - 1 : nil }
        partitions.merge(lacking.map { ($0, 1) }, uniquingKeysWith: max)
        (caughtUp, overdue) = ([], now + span)
    }

    package mutating func remove(_ key: ObjectKey) { caughtUp.insert(key.detached) }
}

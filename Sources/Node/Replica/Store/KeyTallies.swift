// The counts of keys by bucket and group, for the types that have them (`KeyCounting`).
//
// They are in memory only. A bucket's first key in a group begins a complete tally. After a restart, and wherever a record is lost, the
// next count reads the keys once.
//
// Rejected: stored counts. Each write would add a record, and a count could not say which keys have expired since.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// All tallies of one store.
package final class KeyTallies {
    private let engine: ObjectStore
    private let clocks: ReplicaClocks
    private var tallies: [Group: [KeyTally]] = [:]
    /// `ReplicaClocks.rebuilds` when the tallies began. A rebuild follows each loss of unknown records.
    private var rebuilds = 0

    /// Redis has sixteen databases, but other protocols can write any bucket of its type.
    private static let mostBuckets = 32

    init(_ engine: ObjectStore, _ clocks: ReplicaClocks) { (self.engine, self.clocks) = (engine, clocks) }

    /// - Parameter bucket: an `ObjectKey.bucketPrefix`.
    package func tally(of bucket: ByteBuffer, in group: Group) -> KeyTally {
        if let known = find(bucket, group) { return known }
        if isFull(group) { tallies[group]?.removeLast() }
        let tally = KeyTally(of: bucket, in: group)
        tallies[group, default: []].append(tally)
        return tally
    }

    /// The key's stored object was replaced.
    @inline(__always)
    func replaced(
        _ before: CausalObject, by after: CausalObject, of key: ObjectKey, _ group: Group, _ type: any KeyCounting.Type
    ) {
        let (old, new) = (type.disappearance(of: before), type.disappearance(of: after))
        if old != new { move(key, in: group, from: old, to: new) }
    }

    private func move(_ key: ObjectKey, in group: Group, from before: WallTime, to after: WallTime) {
        let bucket = key.prefixes.bucket
        if let tally = find(bucket, group) { return tally.move(key, from: before, to: after) }
        guard !isFull(group) else { return }
        let hasOthers = engine.keys(in: group, from: bucket, limit: 2).contains {
            $0 != key.bytes && $0.starts(with: bucket)
        }
        let tally = KeyTally(of: bucket, in: group, isEmpty: !hasOthers)
        tally.move(key, from: .immediately, to: after)
        tallies[group, default: []].append(tally)
    }

    /// A record of the group has changed, and what it held is not known.
    func forget(_ group: Group) { tallies[group] = nil }

    func forgetAll() { tallies = [:] }

    private func isFull(_ group: Group) -> Bool { tallies[group]?.count ?? 0 >= Self.mostBuckets }

    package func find(_ bucket: ByteBuffer, _ group: Group) -> KeyTally? {
        if rebuilds != clocks.rebuilds { (tallies, rebuilds) = ([:], clocks.rebuilds) }
        return tallies[group]?.first { $0.bucket == bucket }
    }
}

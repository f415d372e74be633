// The number of a bucket's keys in one group. A walk includes the stored keys in their order, and each write of an included key corrects
// the number.
//
// What must hold: **a key is counted by its stored object if it lies before `next`, and otherwise not at all.**

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// Counts the keys that a client finds: no tombstone, and no key that has expired.
package final class KeyTally {
    let bucket: ByteBuffer
    private let group: Group
    /// Where the walk goes on; nil once all keys are included.
    private var next: ByteBuffer?
    /// The key that the walk is reading, unless one before it has appeared since.
    private var offered: ByteBuffer?
    /// Also those that have expired and are still stored.
    private var keys = 0
    private var deadlines = Deadlines()

    /// - Parameter isEmpty: whether the group is known to have no key of the bucket.
    init(of bucket: ByteBuffer, in group: Group, isEmpty: Bool = false) {
        (self.bucket, self.group) = (bucket.detached, group)
        next = isEmpty ? nil : self.bucket
    }

    /// The key to read for `include`; nil once the tally is complete.
    package func nextKey(in store: LocalStore) -> ByteBuffer? {
        guard let start = next else { return nil }
        offered = store.keys(in: group, from: start, limit: 1).first { $0.starts(with: bucket) }
        if offered == nil { next = nil }
        return offered
    }

    /// Takes the key that `nextKey` has returned, with its `KeyCounting.disappearance`. Does nothing if another key is next by now.
    package func include(_ key: ObjectKey, until end: WallTime) {
        guard offered == key.bytes else { return }
        (next, offered) = (key.bytes.next, nil)
        add(end)
    }

    /// A write has changed until when the key is there.
    func move(_ key: ObjectKey, from before: WallTime, to after: WallTime) {
        if let next, !key.bytes.isOrderedBefore(next) {
            if offered.map(key.bytes.isOrderedBefore) == true { offered = nil }
            return
        }
        if before > .immediately {
            keys -= 1
            if before < .never { deadlines.remove(before) }
        }
        add(after)
    }

    private func add(_ end: WallTime) {
        guard end > .immediately else { return }
        keys += 1
        if end < .never { deadlines.insert(end) }
    }

    /// Whether the count depends on the time.
    package var hasDeadlines: Bool { !deadlines.isEmpty }

    /// Of a complete tally.
    package func count(at time: WallTime) -> Int { max(0, keys - deadlines.count(through: time)) }

    /// How many keys have a TTL, and the sum of those TTLs; nil until the tally is complete.
    package func expiring(after time: WallTime) -> (keys: Int, milliseconds: Double)? {
        next == nil ? deadlines.left(after: time) : nil
    }
}

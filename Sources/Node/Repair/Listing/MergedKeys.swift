// The stored keys of several groups in one ascending sequence: a k-way merge that takes a few keys of each group at a time.

import CoteriePrimitives
import CoterieReplica
import NIOCore

/// A cursor over a range of keys. Keys that are written meanwhile may be met or not.
struct MergedKeys {
    private struct Run {
        let group: Group
        /// Taken from the store. Those from `next` on are not passed yet, and there is one at least.
        let keys: [ByteBuffer]
        var next = 0
    }

    /// The one with the lowest key last.
    private var runs: [Run] = []
    /// Groups whose keys from `position` on are still to be taken from the store.
    private var unread: [Group]
    private var position: ByteBuffer
    private let end: ByteBuffer?
    /// So many keys of a group are taken from the store at once.
    private let step: Int

    /// From `start` on, and before `end`.
    init(in groups: [Group], from start: ByteBuffer, before end: ByteBuffer, step: Int) {
        (unread, position, self.end, self.step) = (groups, start, end, step)
    }

    /// The lowest key that is not passed; nil at the end.
    mutating func first(in store: LocalStore) -> (key: ByteBuffer, group: Group)? {
        while let group = unread.popLast() {
            let keys = store.keys(in: group, from: position, before: end, limit: step)
            if !keys.isEmpty { insert(Run(group: group, keys: keys)) }
        }
        return runs.last.map { ($0.keys[$0.next], $0.group) }
    }

    private mutating func insert(_ run: consuming Run) {
        let place = run.keys[run.next].withUnsafeReadableBytes { key in
            runs.indices.partitionPoint { compare(head: $0, with: key) > 0 }
        }
        runs.insert(run, at: place)
    }

    @inline(__always)
    private func compare(head run: Int, with key: UnsafeRawBufferPointer) -> Int {
        runs[run].keys[runs[run].next].withUnsafeReadableBytes { compareBytes($0, key) }
    }

    /// Passes the key that `first` has returned.
    mutating func removeFirst() -> ByteBuffer {
        var run = runs.removeLast()
        let key = run.keys[run.next]
        run.next += 1
        if run.next < run.keys.count {
            insert(run)
        } else {
            unread.append(run.group)
            position = key.next
        }
        return key
    }

    /// Passes all keys before this one, which is behind the last one passed.
    mutating func skip(to position: ByteBuffer) {
        while let last = runs.last, last.keys[last.next].isOrderedBefore(position) {
            unread.append(runs.removeLast().group)
        }
        self.position = position
    }
}

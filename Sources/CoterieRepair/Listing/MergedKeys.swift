// The stored keys of several groups in one ascending sequence: a k-way merge that takes a few keys of each group at a time.

import CoteriePrimitives
import CoterieReplica
import NIOCore

/// A cursor over a range of keys. Keys that are written meanwhile may be met or not.
struct MergedKeys {
    private struct Run {
        let group: Group
        /// Taken from the store, and not passed yet.
        var keys: ArraySlice<ByteBuffer> = []
        /// Where the next keys begin, once those are passed.
        var position: ByteBuffer
    }

    /// Runs that have keys, the one with the lowest key last.
    private var runs: [Run] = []
    /// Runs whose place among those is not known.
    private var unplaced: [Run]
    private let end: ByteBuffer
    /// So many keys of a group are taken from the store at once.
    private let step: Int

    /// From `start` on, and before `end`.
    init(in groups: [Group], from start: ByteBuffer, before end: ByteBuffer, step: Int) {
        (unplaced, self.end, self.step) = (groups.map { Run(group: $0, position: start) }, end, step)
    }

    /// The lowest key that is not passed; nil at the end.
    mutating func first(in store: LocalStore) -> (key: ByteBuffer, group: Group)? {
        while var run = unplaced.popLast() {
            if run.keys.isEmpty {
                run.keys = store.keys(in: run.group, from: run.position, limit: step).prefix { $0.isOrderedBefore(end) }
            }
            guard let key = run.keys.first else { continue }
            runs.insert(run, at: runs.indices.partitionPoint { key.isOrderedBefore(head(of: $0)) })
        }
        return runs.indices.last.map { (head(of: $0), runs[$0].group) }
    }

    private func head(of run: Int) -> ByteBuffer { runs[run].keys[runs[run].keys.startIndex] }

    /// Passes the key that `first` has returned.
    mutating func removeFirst() -> ByteBuffer {
        var run = runs.removeLast()
        let key = run.keys.removeFirst()
        if run.keys.isEmpty { run.position = key.next }
        unplaced.append(run)
        return key
    }

    /// Passes all keys before this one.
    mutating func skip(to position: ByteBuffer) {
        while let last = runs.indices.last, head(of: last).isOrderedBefore(position) {
            unplaced.append(runs.removeLast())
        }
        unplaced = unplaced.map { Run(group: $0.group, position: position) }
    }
}

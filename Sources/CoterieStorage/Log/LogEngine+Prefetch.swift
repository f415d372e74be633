// A write finds the record that it replaces by its key's hash, and its place in the index by its key's page; a read needs the index
// only where the hash finds nothing. Each step there needs the one before, and with many keys few of them are in the processor's
// caches. So the steps are taken for several keys in turn: while one key's memory comes, the next one's is asked for. (Group
// prefetching: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004.)

import CoteriePrimitives
import NIOCore

/// The steps of a look-up by hash whose memory is asked for ahead.
enum PrefetchStep {
    /// The place of the hash table that tells where a record is.
    case way
    /// The record. The way has to be read for it.
    case target
}

extension LogEngine {
    public func prefetch(_ accesses: [Access]) {
        for place in accesses.indices { prefetch(.way, of: accesses[place]) }
        for place in accesses.indices {
            let isRecent = prefetch(.target, of: accesses[place])
            guard accesses[place].isWrite || !isRecent else { continue }
            if let descent = index.descent(to: place, in: accesses[place].group) { descents.append(descent) }
        }
        guard !descents.isEmpty else { return }
        // One by one: each is compiled for its level.
        index.prefetch(.branches, of: &descents, to: accesses)
        index.prefetch(.heads, of: &descents, to: accesses)
        index.prefetch(.reference, of: &descents, to: accesses)
        index.prefetch(.slots, of: &descents, to: accesses)
        index.prefetch(.cell, of: &descents, to: accesses)
        descents.removeAll(keepingCapacity: true)
    }

    @inline(__always) @discardableResult
    private func prefetch(_ step: PrefetchStep, of access: borrowing Access) -> Bool {
        access.key.withUnsafeReadableBytes { [group = access.group] in queue.recent.prefetch(step, of: $0, in: group) }
    }
}

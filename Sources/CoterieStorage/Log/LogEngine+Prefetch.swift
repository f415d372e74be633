// A write finds the record that it replaces by its key's hash, and its place in the index by its key's page; a read needs the index
// only where the hash finds nothing. Each step there needs the one before, and with many keys few of them are in the processor's
// caches. So the steps are taken for several keys in turn: while one key's memory comes, the next one's is asked for. (Group
// prefetching: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004.)

import CoteriePrimitives
import NIOCore

/// The steps of a look-up whose memory is asked for ahead.
enum PrefetchStep {
    /// What tells where something is: a place of the hash table, the slots of a page.
    case way
    /// What is there: a record, a cell. The way has to be read for it.
    case target
}

extension LogEngine {
    public func prefetch(_ accesses: [Access]) {
        forEach(accesses) { key, group, isWrite in
            queue.prefetch(.way, of: key, in: group)
            if isWrite { index.prefetch(.way, of: key, in: group) }
        }
        var readsOldRecords = false
        forEach(accesses) { key, group, isWrite in
            let isRecent = queue.prefetch(.target, of: key, in: group)
            guard isWrite || !isRecent else { return }
            index.prefetch(isWrite ? .target : .way, of: key, in: group)
            if !isWrite { readsOldRecords = true }
        }
        guard readsOldRecords else { return }
        forEach(accesses) { key, group, isWrite in
            if !isWrite, !queue.prefetch(.target, of: key, in: group) { index.prefetch(.target, of: key, in: group) }
        }
    }

    @inline(__always)
    private func forEach(_ accesses: [Access], _ body: (UnsafeRawBufferPointer, Group, _ isWrite: Bool) -> Void) {
        for place in accesses.indices {
            let (group, isWrite) = (accesses[place].group, accesses[place].isWrite)
            accesses[place].key.withUnsafeReadableBytes { body($0, group, isWrite) }
        }
    }
}

// A write finds the record that it replaces by its key's hash, and its place in the index by its key's page. Each step there needs the
// one before, and with many keys few of them are in the processor's caches. So the steps are taken for several keys in turn: while
// one key's memory comes, the next one's is asked for. (Group prefetching: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join
// performance through prefetching", 2004.)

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
        for place in accesses.indices { prefetch(.way, of: accesses[place]) }
        for place in accesses.indices { prefetch(.target, of: accesses[place]) }
    }

    @inline(__always)
    private func prefetch(_ step: PrefetchStep, of access: borrowing Access) {
        let (group, isWrite) = (access.group, access.isWrite)
        access.key.withUnsafeReadableBytes { key in
            queue.prefetch(step, of: key, in: group)
            if isWrite { index.prefetch(step, of: key, in: group) }
        }
    }
}

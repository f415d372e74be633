// A write finds the record that it replaces by its key's hash, and its place in the index by its key's page; a read needs the index
// only where the hash finds nothing. Each step there needs the one before, and with many keys few of them are in the processor's
// caches. So the steps are taken for several keys in turn: while one key's memory comes, the next one's is asked for. (Group
// prefetching: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004.)

import CoteriePrimitives

/// The steps of a look-up by hash whose memory is asked for ahead.
enum PrefetchStep {
    /// The place of the hash table that tells where a record is.
    case way
    /// The record. The way has to be read for it.
    case target
}

extension LogEngine {
    public func prefetch(_ accesses: [Access], in keys: UnsafeRawBufferPointer) {
        for access in accesses { _ = queue.recent.prefetch(.way, of: keys[in: access.key], in: access.group) }
        index.expectNothing()
        for access in accesses {
            let isRecent = queue.recent.prefetch(.target, of: keys[in: access.key], in: access.group)
            if access.isWrite || !isRecent { index.expect(access) }
        }
        index.prefetch(in: keys)
    }
}

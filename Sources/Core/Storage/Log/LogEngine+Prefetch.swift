// A write finds the record that it replaces by its key's hash, and its place in the index by its key's page; a read needs the index
// only where the hash finds nothing. Each step there needs the one before, and with many keys few of them are in the processor's
// caches. So the steps are taken for several keys in turn: while one key's memory comes, the next one's is asked for. (Group
// prefetching: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004.)

import CoteriePrimitives

extension LogEngine {
    public func prefetch(_ accesses: [Access], in keys: UnsafeRawBufferPointer) {
        for access in accesses { queue.recent.prefetchWay(to: keys[in: access.key], in: access.group) }
        index.expectNothing()
        for access in accesses {
            let record = queue.recent.prefetchRecord(of: keys[in: access.key], in: access.group)
            if access.isWrite || record == nil { index.expect(access, recentRecord: record) }
        }
        index.prefetch(in: keys) { queue.recent.place(ofRecordAt: $0) }
    }
}

// A shell with several inputs at hand announces all of them before the first is handled. The memory that they will look at is then
// fetched side by side. This is advice: no effect depends on it.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension NodeMachine {
    /// A request for the key with these bytes is about to come. O(bytes).
    public func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool) {
        guard let type = view.layout.typeIndex(ofKey: key) else { return }
        let group = Group(partition: view.layout.partition(ofKey: key), n: UInt8(view.layout.bucketTypes[type].n))
        if view.owns(group) { replica.store.expect(key, in: group, isWrite: isWrite) }
    }

    /// This input is about to come. O(its keys).
    public func expect(_ input: borrowing Input) {
        switch input {
        case .peer(.store(let store), _): expect(store.key, in: store.group, isWrite: true)
        case .peer(.fetchBatch(let batch), _):
            for place in batch.fetches.indices {
                expect(batch.fetches[place].key, in: batch.fetches[place].group, isWrite: false)
            }
        case .peer(.contextQuery(let query), _):
            for asked in query.keys {
                expect(asked.key, in: view.group(of: asked.key, in: asked.partition), isWrite: false)
            }
        case .peer(.ordering(let ordering), _): for item in ordering.items { expect(item) }
        case .peer(.request(let request), _): expect(request.request)
        case .connection(.request(let request), _): expect(request.request)
        default: break
        }
    }

    /// Asks for the memory of all that is expected, and forgets it.
    public func prefetch() { replica.store.prefetch() }

    /// The same for the next few stores of a batch, which has too many for the caches.
    func prefetch(_ stores: ArraySlice<Store>) {
        for place in stores.indices { expect(stores[place].key, in: stores[place].group, isWrite: true) }
        prefetch()
    }

    private func expect(_ item: Ordering.Item) {
        switch item.step {
        case .accept(_, let batch, _, _):
            for read in batch.base.prefix(Prefetch.keysAtOnce) { expect(read.key, in: item.group, isWrite: false) }
        case .chosen:
            for write in replica.acceptors.unappliedWrites(in: item.group).prefix(Prefetch.keysAtOnce) {
                expect(write.key, in: item.group, isWrite: true)
            }
        default: break
        }
    }

    @inline(__always)
    private func expect(_ request: ClientRequest) {
        request.key.bytes.withUnsafeReadableBytes { expect($0, isWrite: request.operation.isWrite) }
    }

    @inline(__always)
    private func expect(_ key: borrowing ObjectKey, in group: Group, isWrite: Bool) {
        key.bytes.withUnsafeReadableBytes { replica.store.expect($0, in: group, isWrite: isWrite) }
    }
}

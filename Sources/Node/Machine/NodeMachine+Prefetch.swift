// A shell with several inputs at hand announces all of them before the first is handled. The memory that they will look at is then
// fetched side by side. This is advice: no effect depends on it.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension NodeMachine {
    /// A request for the key with these bytes is about to come. O(bytes).
    @discardableResult
    public func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool) -> KeyPlace? {
        guard let place = view.layout.place(ofKey: key) else { return nil }
        if view.owns(place.group) { replica.store.expect(key, in: place.group, isWrite: isWrite) }
        return place
    }

    /// This input is about to come. O(its keys). A batch needs no announcement: its rows are prefetched as they are handled.
    /// - Returns: where a client's request goes, for `handle`.
    @discardableResult
    public func expect(_ input: borrowing Input) -> KeyPlace? {
        switch input {
        case .client(_, let request): return expect(request)
        case .connection(.request(let request), _): return expect(request.request)
        case .peer(.store(let store), _): expect(store.key, in: store.group, isWrite: true)
        case .peer(.ordering(let ordering), _): for item in ordering.items { expect(item) }
        case .peer(.request(let request), _): expect(request.request)
        default: break
        }
        return nil
    }

    /// Asks for the memory of all that is expected, and forgets it.
    public func prefetch() { replica.store.prefetch() }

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
    @discardableResult
    private func expect(_ request: ClientRequest) -> KeyPlace? {
        request.key.bytes.withUnsafeReadableBytes { expect($0, isWrite: request.operation.isWrite) }
    }

    @inline(__always)
    private func expect(_ key: borrowing ObjectKey, in group: Group, isWrite: Bool) {
        key.bytes.withUnsafeReadableBytes { replica.store.expect($0, in: group, isWrite: isWrite) }
    }
}

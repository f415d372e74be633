// A shell that has several inputs at hand tells the machine of all before it has the first one handled: what they will look at in
// memory is then fetched side by side. Advice: no answer and no effect depends on it.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// A request for the key with these bytes is about to come. O(bytes).
    public func expect(_ key: UnsafeRawBufferPointer, isWrite: Bool) {
        guard let type = layout.typeIndex(ofKey: key) else { return }
        let group = Group(partition: layout.partition(ofKey: key), n: UInt8(layout.bucketTypes[type].n))
        if layout.isOwner(me, of: group) { expect(key, in: group, isWrite: isWrite) }
    }

    /// This input is about to come. O(its keys).
    public func expect(_ input: borrowing Input) {
        switch input {
        case .peer(.store(let store), _): expect(store.key, in: store.group, isWrite: true)
        case .peer(.confirm(let confirm), _):
            for asked in confirm.keys {
                expect(asked.key, in: group(of: asked.key, in: asked.partition), isWrite: false)
            }
        case .peer(.contextQuery(let query), _):
            for asked in query.keys { expect(asked.key, in: group(of: asked.key, in: asked.partition), isWrite: false) }
        case .peer(.request(let request), _): expect(request.request)
        case .connection(.request(let request), _): expect(request.request)
        default: break
        }
    }

    @inline(__always)
    private func expect(_ request: ClientRequest) {
        request.key.bytes.withUnsafeReadableBytes { expect($0, isWrite: request.operation.isWrite) }
    }

    @inline(__always)
    private func expect(_ key: borrowing ObjectKey, in group: Group, isWrite: Bool) {
        key.bytes.withUnsafeReadableBytes { expect($0, in: group, isWrite: isWrite) }
    }

    @inline(__always)
    private func expect(_ key: UnsafeRawBufferPointer, in group: Group, isWrite: Bool) {
        if isWrite { knowledge.prefetch(group) }
        let start = expectedKeys.count
        expectedKeys.append(contentsOf: key)
        expected.append(Access(group, start ..< expectedKeys.count, isWrite: isWrite))
    }

    /// Asks for the memory of all that is expected, and forgets it.
    public func prefetch() {
        guard !expected.isEmpty else { return }
        // A read by itself has nothing to do meanwhile.
        if expected.count > 1 || expected[0].isWrite {
            expectedKeys.withUnsafeBytes { engine.prefetch(expected, in: $0) }
        }
        expected.removeAll(keepingCapacity: true)
        expectedKeys.removeAll(keepingCapacity: true)
    }

    /// The same of the next few writes of a batch, which has too many for the caches.
    func prefetch(_ writes: [PackedWrites.Write], from first: Int, n: UInt8, in bytes: UnsafeRawBufferPointer) {
        prefetch()
        for place in first ..< min(first + Prefetch.keysAtOnce, writes.count) {
            let group = Group(partition: writes[place].partition, n: n)
            knowledge.prefetch(group)
            expected.append(Access(group, writes[place].key, isWrite: true))
        }
        engine.prefetch(expected, in: bytes)
        expected.removeAll(keepingCapacity: true)
    }
}

// A shell that has several inputs at hand tells the machine of all before it has the first one handled: what they will look at in
// memory is then fetched side by side. Advice: no answer and no effect depends on it.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

extension NodeMachine {
    /// A request for this key is about to come. O(bytes of the key).
    public func expect(_ key: consuming ObjectKey, isWrite: Bool) {
        guard let type = layout.typeIndex(of: key) else { return }
        let group = layout.group(for: key, n: layout.bucketTypes[type].n)
        if layout.isOwner(me, of: group) { expected.append(Access(group, key.bytes, isWrite: isWrite)) }
    }

    /// This input is about to come. O(its keys).
    public func expect(_ input: borrowing Input) {
        switch input {
        case .peer(.store(let store), _): expected.append(Access(store.group, store.key.bytes, isWrite: true))
        case .peer(.confirm(let confirm), _):
            for asked in confirm.keys {
                guard let type = layout.typeIndex(of: asked.key) else { continue }
                let group = Group(partition: asked.partition, n: UInt8(layout.bucketTypes[type].n))
                expected.append(Access(group, asked.key.bytes, isWrite: false))
            }
        case .peer(.request(let request), _): expect(request.request.key, isWrite: request.request.operation.isWrite)
        case .connection(.request(let request), _):
            expect(request.request.key, isWrite: request.request.operation.isWrite)
        default: break
        }
    }

    /// Asks for the memory of all that is expected, and forgets it.
    public func prefetch() {
        guard !expected.isEmpty else { return }
        // A read by itself has nothing to do meanwhile.
        if expected.count > 1 || expected[0].isWrite { engine.prefetch(expected) }
        expected.removeAll(keepingCapacity: true)
    }
}

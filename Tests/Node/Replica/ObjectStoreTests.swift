// What the store knows of a large object, beside its records.

import CoterieCausality
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieStorage
import NIOCore
import Testing

@testable import CoterieReplica

@Suite struct ObjectStoreTests {
    private let engine = ToyEngine()
    private let group = Group(partition: PartitionIndex(1), n: 3)
    private let key = ObjectKey(type: "sets", bucket: "b", key: "k").bytes

    /// A base and so many patches.
    private func stored(patches: Int) throws -> (ObjectStore, CausalObject) {
        let store = ObjectStore(engine, largeBytes: 64, knownBytes: 1 << 20)
        let replica = ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 1))
        var object = CausalObject()
        for counter in 1 ... 50 + UInt64(patches) {
            object.write(dot: Dot(replica, counter), payload: ByteBuffer(integer: counter), observed: VersionVector())
            if counter >= 50 { try store.put(object, nil, note: ByteBuffer(), group, key) { nil } }
        }
        try #require(store.patchNumbers(group, key).count == patches)
        return (store, object)
    }

    private func settle(_ store: ObjectStore) -> [StorageEvent] {
        var events: [StorageEvent] = []
        while let work = store.nextWork() {
            store.complete(DiskCompletion(id: work.id, outcome: .done([])), into: &events)
        }
        return events
    }

    @Test(arguments: [0, 2]) func recordsThatHaveToBeWaitedForAreReadOnce(patches: Int) throws {
        let (store, object) = try stored(patches: patches)
        for _ in 0 ..< 2 {
            guard case .known(object, object.digest) = store.find(group, key, pagedBy: { nil }) else {
                Issue.record("it is not known, or was read twice in one tick")
                return
            }
            engine.readsAreSlow = true
        }
        store.tickEnded()
        guard case .read(.pending(let ticket)) = store.find(group, key, pagedBy: { nil }) else {
            Issue.record("it has not waited for the disk")
            return
        }
        #expect(settle(store) == [.loaded(ticket, .found(object.encoded()))])
    }

    @Test func manyShortEntriesMakeALargeObject() throws {
        let (_, object) = try stored(patches: 0)
        #expect(
            [50, 51].map { ObjectStore(engine, largeBytes: 32 * $0, knownBytes: 0).isLarge(object) } == [true, false])
    }

    @Test func whatIsUsedStaysKnownAndCountsOnceAsWhatItHasBecome() throws {
        var known = KnownObjects(limit: 1_000)
        let keys = (0 ..< 3).map { ByteBuffer(integer: $0) }
        let objects = keys.map { _ in KnownObject(object: CausalObject(), digest: 0, baseBytes: 100) }
        func use(_ places: Int...) { for place in places { known.put(objects[place], group, keys[place]) } }
        use(0)
        for _ in 0 ..< 20 { use(1, 2) }
        #expect(keys.allSatisfy { known[group, $0] != nil })
        objects[1].object = try stored(patches: 0).1
        use(1, 2, 1)
        #expect(keys.map { known[group, $0] != nil } == [false, true, true])
    }

    @Test(arguments: [0, 2]) func aSmallObjectTakesThePlaceOfAll(patches: Int) throws {
        var (store, object) = try stored(patches: patches)
        object.retain { $0.dot.counter == 1 }
        try store.put(object, nil, note: ByteBuffer(), group, key) { nil }
        #expect(store.object(group, key) == nil && store.patchNumbers(group, key).isEmpty)
        #expect(store.get(group, key) == .found(object.encoded()))
    }
}

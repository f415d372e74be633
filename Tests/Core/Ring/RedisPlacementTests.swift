// Where Redis' keys and the pages of collections lie, in new clusters and in older ones.

import CoteriePrimitives
import CoterieRing
import NIOCore
import Testing

struct RedisPlacementTests {
    private func layout(bySlot: Bool = true, partitions: Int = 256, types: [BucketType]? = nil) throws -> Layout {
        try makeLayout(members: makeMembers(4), partitions: partitions, types: types, placesRedisBySlot: bySlot)
    }

    private func key(_ name: String, in database: Int = 0) -> ObjectKey {
        ObjectKey(type: RedisDatabase.typeName, bucket: RedisDatabase.bucketName(database), key: name)
    }

    private func isHashed(_ key: ObjectKey, in layout: Layout) -> Bool {
        layout.placement(of: key) == .key
            && layout.partition(for: key) == layout.partition(forHash: key.hash(with: layout.hashKey))
    }

    /// The slots are the answers of Redis' `CLUSTER KEYSLOT`.
    @Test(arguments: [
        ("", 0), ("123456789", 12739), ("foo", 12182), ("{user1000}.following", 3443), ("foo{}{bar}", 8363),
        ("foo{{bar}}zap", 4015), ("foo{bar}{zap}", 5061), ("}a{b", 4079), ("a\0b", 8383), ("x{\0}y", 0), ("é", 10180),
    ])
    func aKeyLiesInThePartitionOfItsHashSlot(_ name: String, _ slot: Int) throws {
        let layout = try layout(partitions: 100)
        #expect(RedisDatabase.hashSlot(of: ByteBuffer(string: name)) == slot)
        #expect(layout.placement(of: key(name)) == .slot)
        #expect(layout.position(of: key(name)) >> 50 == UInt64(slot))
        #expect(layout.partition(for: key(name)) == layout.partition(ofSlot: slot))
    }

    @Test(arguments: [1, 7, 100, 256])
    func theRangesOfThePartitionsCoverAllSlotsInOrder(_ partitions: Int) throws {
        let layout = try layout(partitions: partitions)
        #expect(layout.partitions.flatMap(layout.slotRange(of:)) == Array(0 ..< 16_384))
        for partition in layout.partitions {
            #expect(layout.slotRange(of: partition).allSatisfy { layout.partition(ofSlot: $0) == partition })
        }
    }

    @Test(arguments: [true, false])
    func eachOtherDatabaseHasOnePartitionInEveryCluster(_ bySlot: Bool) throws {
        let layout = try layout(bySlot: bySlot)
        let partitions = (1 ..< RedisDatabase.count).map { number in
            #expect(layout.placement(of: key("", in: number)) == .bucket)
            return Set(["", "a", "{b}"].map { Int(layout.partition(for: key($0, in: number)).rawValue) })
        }
        // Stored data depends on these.
        #expect(partitions == [158, 60, 218, 120, 23, 181, 83, 241, 143, 46, 204, 106, 8, 167, 69].map { [$0] })
    }

    @Test func allOtherKeysStayWhereTheirHashPutsThem() throws {
        let new = try layout()
        for bucket in ["", "redi", "redis.", "redis.0", "redis.01", "redis.16", "redis.100", "redis1", "redis\0"] {
            #expect(isHashed(ObjectKey(type: "redis", bucket: bucket, key: "k"), in: new), "\(bucket)")
        }
        #expect(isHashed(ObjectKey(type: "default", bucket: "redis", key: "k"), in: new))
        #expect(try isHashed(key("k"), in: layout(bySlot: false)))
        let otherKind = try layout(types: [BucketType(name: "redis", n: 3, kind: .lww)])
        #expect(isHashed(key("k"), in: otherKind) && isHashed(key("k", in: 1), in: otherKind))
    }

    @Test func sharingAPartitionByChanceIsNotBeingTogether() throws {
        let (new, old) = try (layout(partitions: 1), layout(bySlot: false, partitions: 1))
        #expect(new.areTogether(key("{u}a"), key("{u}b")) && !new.areTogether(key("a"), key("b")))
        #expect(old.areTogether(key("a"), key("a")) && !old.areTogether(key("{u}a"), key("{u}b")))
        for layout in [new, old] {
            #expect(layout.areTogether(key("a", in: 1), key("b", in: 1)))
            #expect(!layout.areTogether(key("a", in: 1), key("a", in: 2)))
            #expect(!layout.areTogether(key("a"), key("a", in: 1)))
        }
    }

    @Test func aPageLiesInThePartitionThatItNames() throws {
        let layout = try layout()
        let prefix = ObjectKey.pagePrefix(type: ByteBuffer(string: "redis"))
        let partitions = [0, 0xab, 255, 256, UInt16.max].map {
            layout.partition(for: ObjectKey(page: 3, of: 9, in: PartitionIndex($0), prefix: prefix)).rawValue
        }
        #expect(partitions == [0, 0xab, 255, 0, 255])
    }

    @Test(arguments: [true, false])
    func laterVersionsKeepEachKeyInPlaceAlsoWhileItsTypeIsDropped(_ bySlot: Bool) throws {
        let first = try layout(bySlot: bySlot)
        let dropping = try first.dropping(try #require(first.bucketType(named: "redis")))
        #expect(dropping.droppedTypes.map(\.name) == ["redis"])
        for later in [first.goingOn(), dropping] {
            let decoded = try Layout(decoding: later.encoded())
            #expect(decoded.placesRedisBySlot == bySlot)
            for key in [key("a"), key("a", in: 5)] { #expect(decoded.position(of: key) == first.position(of: key)) }
        }
    }

    @Test func membersTellThePlacementsApartAndClientsNeedNot() throws {
        let (new, old) = try (layout(), layout(bySlot: false))
        #expect(try Layout(first: ClusterDefinition(name: "test", members: makeMembers(4))) == new)
        #expect(new.digest != old.digest)
        // An older client skips the one field at the end, and finds the format that it knows.
        #expect(Array(buffer: new.encoded()) == Array(buffer: old.encoded()) + [15 << 3, 1])
        #expect(old.isOlderTwin(of: new) && !new.isOlderTwin(of: old) && !old.isOlderTwin(of: old))
        #expect(!old.goingOn().isOlderTwin(of: new.goingOn()))
    }
}

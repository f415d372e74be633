// A delete or an expiry does not uncover a value that had lost, however late that value arrives.

import CoterieCausality
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct RemovedRankTests {
    typealias Place = RankTests.Place
    static let places: [Place] = [.lww, .register, .string]

    private func cluster(
        nodes: Int = 3, without omitted: OmittedRule? = nil, _ change: (inout ReplicationSettings) -> Void = { _ in }
    ) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds(without: omitted)
        change(&settings)
        let kinds: [(String, TypeKind)] = [
            ("default", .siblings), ("lww", .lww), ("registers", .register), ("redis", .redis),
        ]
        return try TestCluster(
            nodes: nodes, settings: settings, types: kinds.map { BucketType(name: $0, n: 3, kind: $1) })
    }

    private func removal(_ place: Place) -> ClientRequest {
        place == .string ? update("k", RedisUnion.self, .remove, bucketType: place.type) : delete("k", type: place.type)
    }

    /// The node takes the value 1 while it is cut off, and stays so.
    private func writeLoser(_ place: Place, at node: Int, _ cluster: TestCluster) {
        cluster.part(node)
        cluster.pass(.seconds(30))
        #expect(cluster.call(node, place.write(1) { $0.w = .one }).isStored)
        cluster.pass(.seconds(1))
    }

    /// The values that reads of all owners show, from the heal until nothing changes any more.
    private func valuesAfterHeal(_ place: Place, _ cluster: TestCluster) throws -> Set<Int?> {
        cluster.onSend = nil
        var values: Set<Int?> = []
        for _ in 0 ..< 40 {
            cluster.pass(.seconds(3))
            if cluster.call(2, get("k", type: place.type) { $0.r = .all }).object != nil {
                values.insert(try place.read(cluster))
            }
        }
        return values
    }

    private func held(_ place: Place, _ cluster: TestCluster) -> [CausalObject] {
        cluster.owners("k", type: place.type).compactMap { cluster.held($0, "k", type: place.type) }
    }

    @Test(arguments: places, [nil, OmittedRule.keepingRemovedRanks])
    func aDeleteHidesALoserThatArrivesLater(place: Place, omitted: OmittedRule?) throws {
        let cluster = try cluster(without: omitted)
        let owners = cluster.owners("k", type: place.type)
        writeLoser(place, at: owners[2], cluster)
        #expect(cluster.call(owners[0], place.write(2)).isStored)
        cluster.pass(.seconds(20))
        #expect(cluster.call(owners[0], removal(place)).isStored)
        cluster.pass(.seconds(120))
        #expect(try valuesAfterHeal(place, cluster) == [omitted == nil ? nil : 1])
        #expect(held(place, cluster).isEmpty == (omitted == nil), "nothing is left in the end")
    }

    @Test(arguments: places, [false, true]) func anExpiryHidesItToo(place: Place, arrivesBefore: Bool) throws {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: place.type)
        writeLoser(place, at: owners[2], cluster)
        let end = WallTime(milliseconds: cluster.now.wall.milliseconds + 60_000)
        let winner =
            place == .string
            ? update("k", RedisUnion.self, .assign(ByteBuffer(string: "2"), .until(end)), bucketType: place.type)
            : place.write(2) { $0.ttl = .until(end) }
        #expect(cluster.call(owners[0], winner).isStored)
        if arrivesBefore { cluster.onSend = nil }
        cluster.pass(.seconds(90))
        #expect(try valuesAfterHeal(place, cluster) == [nil])
        #expect(held(place, cluster).isEmpty)
    }

    @Test(arguments: [Place.lww, .register]) func theLoserMayWaitInAHint(place: Place) throws {
        let cluster = try cluster(nodes: 5)
        let owners = cluster.owners("k", type: place.type)
        writeLoser(place, at: try #require((1 ... 5).first { !owners.contains($0) }), cluster)
        #expect(cluster.call(owners[0], place.write(2)).isStored)
        cluster.pass(.seconds(20))
        #expect(cluster.call(owners[0], removal(place)).isStored)
        cluster.pass(.seconds(120))
        #expect(try valuesAfterHeal(place, cluster) == [nil])
        #expect(held(place, cluster).isEmpty)
    }

    @Test(arguments: places) func aLaterConcurrentValueSurvivesTheDelete(place: Place) throws {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: place.type)
        #expect(cluster.call(owners[0], place.write(2)).isStored)
        writeLoser(place, at: owners[2], cluster)
        #expect(cluster.call(owners[0], removal(place)).isStored)
        #expect(try valuesAfterHeal(place, cluster) == [1])
        #expect(held(place, cluster).map(\.siblings.count) == [1, 1, 1], "the removed rank goes")
    }

    /// The removed value has a rank an hour ahead. The write comes at each stage of the delete's way out.
    @Test(arguments: places, 0 ..< 16) func aWriteAfterTheDeleteIsShownWhateverTheClocksSay(
        place: Place, seconds: Int64
    )
        throws
    {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: place.type)
        cluster.skews[MemberNumber(UInt32(owners[2]))] = .seconds(3_600)
        #expect(cluster.call(owners[2], place.write(1)).isStored)
        #expect(cluster.call(owners[0], removal(place)).isStored)
        cluster.pass(.seconds(seconds))
        #expect(cluster.call(owners[1], place.write(2)).isStored)
        #expect(try place.read(cluster) == 2)
        cluster.pass(.seconds(30))
        #expect(try place.read(cluster) == 2)
        #expect(held(place, cluster).map(\.siblings.count) == [1, 1, 1])
    }

    @Test func anOrderedWriteAfterTheDeleteBeatsTheLoser() throws {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: "redis")
        writeLoser(.string, at: owners[2], cluster)
        #expect(cluster.call(owners[0], Place.string.write(2)).isStored)
        #expect(cluster.call(owners[0], removal(.string)).isStored)
        let increment = RedisOperation.add(RedisNumber(7), to: .string, isWhole: true)
        #expect(cluster.call(owners[0], update("k", RedisUnion.self, increment, bucketType: "redis")).isStored)
        #expect(try valuesAfterHeal(.string, cluster) == [7])
    }

    @Test func aHashAfterTheDeleteIsNotHiddenByTheLoser() throws {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: "redis")
        writeLoser(.string, at: owners[2], cluster)
        #expect(cluster.call(owners[0], Place.string.write(2)).isStored)
        #expect(cluster.call(owners[0], removal(.string)).isStored)
        #expect(cluster.call(owners[0], Place.field.write(3)).isStored)
        #expect(try valuesAfterHeal(.field, cluster) == [3])
        #expect(held(.field, cluster).map(\.siblings.count) == [1, 1, 1])
    }

    /// Each owner's queue fills with keys whose ranks another owner must drop.
    @Test(arguments: [1, 2]) func ownersWithFullQueuesDoNotWaitForEachOther(room: Int) throws {
        let cluster = try cluster(nodes: 5) { $0.markersRemembered = room }
        let names = (0 ..< 24 * room).map { "k\($0)" }
        for name in names {
            #expect(cluster.call(1, put(name, "v", type: "lww")).isStored)
            #expect(cluster.call(1, delete(name, type: "lww")).isStored)
        }
        func left() -> [String] {
            names.filter { name in (1 ... 5).contains { cluster.held($0, name, type: "lww") != nil } }
        }
        for _ in 0 ..< 100 where !left().isEmpty { cluster.pass(.seconds(20)) }
        #expect(left().isEmpty)
    }

    /// Bulk deletes and most expiries cost no second write.
    @Test(arguments: places, [false, true]) func anOldValueLeavesAPlainTombstone(place: Place, isOld: Bool) throws {
        let cluster = try cluster()
        #expect(cluster.call(1, place.write(1)).isStored)
        cluster.pass(.seconds(1))
        if isOld {
            // Rounds advance only while something waits for them.
            #expect(cluster.call(1, put("other", "v")).isStored && cluster.call(1, delete("other")).isStored)
            cluster.pass(.seconds(30))
        }
        #expect(cluster.call(1, removal(place)).isStored)
        cluster.settle()
        #expect(held(place, cluster).map(\.isTombstone) == [isOld, isOld, isOld])
        #expect(cluster.call(2, get("k", type: place.type)).object?.isTombstone == true, "clients see no difference")
    }
}

// The pages that a key gives up are removed, whatever interrupts that. There is no scrub, which would find the key too.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct PageCollectionTests {
    /// With a list of more pages than one step removes.
    private func cluster(remembering limit: Int = 1_000) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds()
        settings.endingsRemembered = limit
        let cluster = try TestCluster(settings: settings, types: BucketType.redisDatabases)
        #expect(
            cluster.call(1, transaction(["RPUSH", "list"] + (0 ..< 140).map(pageElement))).replies == [.count(140)])
        cluster.settle()
        #expect(cluster.pageCount > 3 * 140)
        return cluster
    }

    private func expectNoPages(in cluster: TestCluster, sourceLocation: SourceLocation = #_sourceLocation) {
        for _ in 0 ..< 60 where cluster.pageCount > 0 { cluster.pass(.seconds(1)) }
        #expect(cluster.pageCount == 0, sourceLocation: sourceLocation)
    }

    @Test(arguments: [false, true]) func oneOwnerRemovesThem(afterPlainSet: Bool) throws {
        let cluster = try cluster()
        #expect(cluster.call(1, afterPlainSet ? plainSet("list", "v") : transaction(["DEL", "list"])).isStored)
        expectNoPages(in: cluster)
        #expect(cluster.databaseOwners.map { cluster[$0].machine.counters.pageCollections } == [2, 0, 0])
    }

    @Test func aSetThatRacesTheMoveIntoPagesLeavesNone() throws {
        let cluster = try TestCluster(settings: .fastRounds(), types: BucketType.redisDatabases)
        let owners = cluster.databaseOwners
        cluster.part(owners[2])
        var set = plainSet("list", "v")
        set.options.w = .one
        #expect(cluster.call(owners[2], set).isStored)
        #expect(cluster.call(owners[0], transaction(["RPUSH", "list"] + (0 ..< 9).map(pageElement))).isStored)
        #expect(cluster.pageCount > 9)
        cluster.onSend = nil
        expectNoPages(in: cluster)
        #expect(cluster.call(1, transaction(["GET", "list"])).replies == [.bulk(ByteBuffer(string: "v"))])
    }

    @Test func theKeyMayBeOnDisk() throws {
        let cluster = try cluster()
        for node in 1 ... 3 { cluster[node].engine.readsAreSlow = true }
        #expect(cluster.call(1, transaction(["DEL", "list"])).isStored)
        expectNoPages(in: cluster)
    }

    @Test func theExpiryQueueMayBeFull() throws {
        let cluster = try cluster(remembering: 1)
        let end = WallTime(milliseconds: cluster.now.wall.milliseconds + 3_600_000)
        #expect(cluster.call(1, plainSet("lasting", "v", .until(end))).isStored)
        #expect(cluster.call(1, transaction(["DEL", "list"])).isStored)
        expectNoPages(in: cluster)
    }

    @Test func moreKeysMayHaveLeftoversThanTheQueueHolds() throws {
        let cluster = try cluster(remembering: 1)
        #expect(cluster.call(1, transaction(["RPUSH", "second"] + (0 ..< 3).map(pageElement))).isStored)
        #expect(cluster.call(1, transaction(["DEL", "list", "second"])).isStored)
        expectNoPages(in: cluster)
    }

    @Test func aStepThatFailsIsRepeated() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, transaction(["DEL", "list"])).isStored)
        cluster.settle()
        let pairs = [(1, 2), (1, 3), (2, 3)].map { (MemberNumber(UInt32($0)), MemberNumber(UInt32($1))) }
        for (one, other) in pairs { cluster.disconnect(one, other) }
        cluster.pass(.seconds(3))
        #expect(cluster.pageCount > 3 * 140)
        for (one, other) in pairs { cluster.connect(one, other) }
        expectNoPages(in: cluster)
    }

    @Test func theyAreFoundAgainAfterARestart() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, transaction(["DEL", "list"])).isStored)
        for node in 1 ... 3 { cluster.kill(node) }
        #expect(cluster.pageCount > 3 * 140)
        for node in 1 ... 3 { cluster.restart(node) }
        expectNoPages(in: cluster)
    }
}

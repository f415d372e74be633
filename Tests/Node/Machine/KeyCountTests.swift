// Counts of Redis' keys: they are right, and read no record that an earlier count or write has covered.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct KeyCountTests {
    private let bucket = databaseKey("").prefixes.bucket

    private func cluster(keys: Int) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds()
        settings.scrubInterval = .zero
        let cluster = try TestCluster(settings: settings, types: BucketType.redisDatabases)
        cluster.pass(.seconds(5))
        _ = cluster.ask(1, (0 ..< keys).map { plainSet("k\($0)", "v") })
        cluster.settle()
        return cluster
    }

    private func count(_ cluster: TestCluster, at node: Int) throws -> Int {
        var progress = CountProgress(of: bucket, in: 0 ..< cluster.layout.partitionCount, n: 3)
        while let page = progress.next { try progress.take(try cluster.list(page, at: node)) }
        return progress.count
    }

    private func counts(_ cluster: TestCluster) throws -> Set<Int> {
        cluster.settle()
        return Set(try (1 ... 3).map { try count(cluster, at: $0) })
    }

    @Test func writesKeepTheCountAndNoRecordIsRead() throws {
        let cluster = try cluster(keys: 30)
        #expect(try counts(cluster) == [30])
        let end = WallTime(milliseconds: cluster.now.wall.milliseconds + 1_000)
        for (request, count) in [
            (plainSet("k0", "again"), 30), (transaction(["DEL", "k1", "k2", "none"]), 28),
            (transaction(["HSET", "k1", "f", "v"]), 29), (transaction(["HDEL", "k1", "f"]), 28),
            (transaction(["RPUSH", "list"] + (0 ..< 5).map(pageElement)), 29),
            (transaction(["RENAME", "list", "k3"]), 28), (plainSet("k3", "over pages"), 28),
            (plainSet("short", "v", .until(end)), 29), (plainSet("k4", "v", .until(end)), 29),
            (transaction(["PERSIST", "k4"]), 29), (transaction(["SADD", "set", "a"], ["PEXPIRE", "set", "900"]), 30),
        ] {
            #expect(cluster.call(2, request).isStored)
            #expect(try counts(cluster) == [count])
        }
        // Before the expired keys are removed, and after their tombstones are.
        for node in cluster.numbers { cluster.skews[node] = .seconds(1) }
        #expect(try counts(cluster) == [28])
        cluster.pass(.seconds(30))
        #expect(try counts(cluster) == [28] && cluster.recordsRead == 0)
    }

    @Test(arguments: [false, true]) func afterARestartTheKeysAreReadOnce(isOnDisk: Bool) throws {
        let cluster = try cluster(keys: 260)
        #expect(cluster.call(1, transaction(["DEL", "k7"])).isStored)
        cluster.settle()
        cluster.restart(1)
        cluster.pass(.seconds(5))
        cluster[1].engine.readsAreSlow = isOnDisk
        var page = try #require(CountProgress(of: bucket, in: 0 ..< cluster.layout.partitionCount, n: 3).next)
        page.isContinued = true
        #expect(try cluster.list(page, at: 1) == .count(nil))
        // Before and behind the place to which the count has come.
        for request in [plainSet("a", "v"), plainSet("z", "v"), transaction(["DEL", "k0", "k99"], ["SET", "b", "v"])] {
            #expect(cluster.call(2, request).isStored)
        }
        #expect(try counts(cluster) == [260])
        let read = cluster.recordsRead
        #expect(try counts(cluster) == [260] && cluster.recordsRead == read && read <= 262)
    }

    @Test func aLostRecordIsCountedByAnotherOwner() throws {
        let cluster = try cluster(keys: 3)
        cluster[1].engine.corrupt = [databaseKey("k1").bytes]
        #expect(cluster.call(2, transaction(["DEL", "k1"])).isStored)
        #expect(try counts(cluster) == [2])
        cluster[1].engine.corrupt = []
        cluster.pass(.seconds(10))
        #expect(try counts(cluster) == [2])
    }

    @Test func aRebuiltReplicaCountsAnew() throws {
        let cluster = try cluster(keys: 3)
        cluster.restart(1, wiped: true)
        cluster.pass(.seconds(20))
        #expect(try counts(cluster) == [3] && cluster[1].machine.service == .serving)
    }

    @Test func otherTypesHaveNoCounts() throws {
        let page = try #require(CountProgress(of: key("k").prefixes.bucket, in: 0 ..< 16, n: 3).next)
        #expect(try cluster(keys: 0).list(page, at: 1) == .refused(.badRequest))
    }
}

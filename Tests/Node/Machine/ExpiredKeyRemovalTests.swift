// Expired keys are removed, however many they are.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieCoordinator

@Suite struct ExpiredKeyRemovalTests {
    /// Without a scrub, which would find them too.
    private func cluster(remembering limit: Int, lasting: Int, expiring: Int) throws -> TestCluster {
        var settings = ReplicationSettings()
        (settings.scrubInterval, settings.endingsRemembered) = (.zero, limit)
        let cluster = try TestCluster(settings: settings, types: [BucketType(name: "redis", n: 3, kind: .redis)])
        let writes = (0 ..< lasting + expiring).map { number in
            let end = WallTime(milliseconds: cluster.now.wall.milliseconds + (number < lasting ? 3_600_000 : 5_000))
            return update(
                "k\(number)", RedisUnion.self, .assign(ByteBuffer(string: "v"), .until(end)), bucketType: "redis")
        }
        _ = cluster.ask(1, writes)
        cluster.settle()
        return cluster
    }

    private func live(_ cluster: TestCluster, of count: Int) -> Int {
        (0 ..< count).count { cluster.held(1, "k\($0)", type: "redis").map(RedisUnion.isThere) == true }
    }

    @Test(arguments: [10, 65_536]) func manyAreSoonRemovedEachByOneOwner(remembered: Int) throws {
        let cluster = try cluster(remembering: remembered, lasting: 100, expiring: 2_000)
        cluster.pass(.milliseconds(6_900))
        #expect(live(cluster, of: 2_100) == 100)
        cluster.pass(.seconds(12))
        #expect((1 ... 3).reduce(0) { $0 + cluster[$1].machine.counters.endings } == 2_000)
        #expect(cluster[2].machine.latencies == Latencies(), "no client has asked it")
    }

    @Test func fewAreNotWorthAWalk() throws {
        let cluster = try cluster(remembering: 10, lasting: 200, expiring: 10)
        cluster.pass(.seconds(20))
        #expect(live(cluster, of: 210) == 210)
    }

    @Test(arguments: [1, 10] as [Int64]) func theyAreFoundAgainAfterARestart(downForSeconds: Int64) throws {
        let cluster = try cluster(remembering: 1_000, lasting: 10, expiring: 50)
        for node in 1 ... 3 { cluster.kill(node) }
        cluster.pass(.seconds(downForSeconds))
        for node in 1 ... 3 { cluster.restart(node) }
        cluster.pass(.seconds(8))
        #expect(live(cluster, of: 60) == 10)
    }
}

// Keys that end by themselves, where an owner has missed that one was made to last longer.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct LifetimeTests {
    private func redis(_ operation: RedisOperation) -> ClientRequest {
        update("k", RedisUnion.self, operation, bucketType: "redis")
    }

    private func fields(_ cluster: TestCluster, _ node: Int) -> [RedisPair]? {
        let found = cluster.call(node, get("k", type: "redis")).value(RedisUnion.self)
        guard case .hash(let fields) = found?.content(at: cluster.now.wall) else { return nil }
        return fields
    }

    /// INV 1: what was acknowledged is not removed by an owner that was away. `isOver`: nobody has made it last longer.
    @Test(arguments: [false, true]) func whatSeemsToHaveEndedIsRemovedOnlyOnceAMajorityWasRead(isOver: Bool) throws {
        var settings = ReplicationSettings()
        settings.exchangeInterval = .seconds(3_600)
        let cluster = try TestCluster(
            settings: settings, types: [BucketType(name: "redis", n: 3, kind: TypeKind(rawValue: RedisUnion.name))])
        func pair(_ name: String) -> RedisPair { RedisPair(ByteBuffer(string: name), ByteBuffer(string: "v")) }
        let (a, b) = (pair("a"), pair("b"))
        _ = cluster.call(1, redis(.fields([a])))
        let end = cluster.now.wall.milliseconds
        _ = cluster.call(1, redis(.setLifetime(WallTime(milliseconds: end + 6_000))))
        cluster.settle()
        cluster.kill(1)
        if !isOver { _ = cluster.call(2, redis(.setLifetime(WallTime(milliseconds: end + 3_600_000)))) }
        cluster.pass(.seconds(8))
        // Anti-entropy has not come to it yet.
        cluster.onSend = { message, _, _ in
            if case .adverts = message { false } else { true }
        }
        cluster.restart(1)
        cluster.settle()
        #expect(cluster.call(1, redis(.fields([b]))).isStored)
        for node in 1 ... 3 { #expect(fields(cluster, node) == (isOver ? [b] : [a, b]), "n\(node)") }
    }
}

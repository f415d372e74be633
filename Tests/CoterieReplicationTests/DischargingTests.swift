// Notes of what was taken wait for the member that had added it, and for nobody else.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct DischargingTests {
    /// Else the key would grow until it takes no more writes.
    @Test(arguments: [1, 300], [false, true]) func notesGoWhileAnotherOwnerIsAway(resets: Int, wasHeard: Bool) throws {
        let cluster = try TestCluster(nodes: 3, types: [BucketType(name: "redis", n: 3, kind: .redis)])
        func write(_ operation: RedisOperation, at node: Int) {
            #expect(cluster.call(node, update("k", RedisUnion.self, operation, bucketType: "redis")).isStored)
        }
        if wasHeard {
            write(.assign(ByteBuffer(string: "0")), at: 3)
            cluster.pass(.seconds(5))
        }
        cluster.kill(3)
        for _ in 0 ..< resets {
            write(.add(RedisNumber(1), to: .string, isWhole: true), at: 1)
            write(.assign(ByteBuffer(string: "0")), at: 2)
        }
        cluster.pass(.seconds(5))
        #expect([1, 2].map { cluster.held($0, "k", type: "redis")?.siblings.count } == [1, 1])
    }
}

// Owners whose disks are nearly full.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct DiskRoomTests {
    private let large = String(repeating: "x", count: 5_000)

    private func fill(_ nodes: [Int], of cluster: TestCluster, isMakingRoom: Bool = false) {
        for node in nodes { (cluster[node].engine.room, cluster[node].engine.isMakingRoom) = (0, isMakingRoom) }
    }

    @Test(arguments: ["default", "lww"]) func fullOwnersRefuseNewValuesAndTakeDeletes(type: String) throws {
        let cluster = try TestCluster()
        let context = cluster.call(1, put("old", large, type: type) { $0.w = .all }).context
        fill([1, 2, 3], of: cluster)
        let failure = cluster.call(1, put("new", large, type: type)).failure
        #expect(failure?.code == .diskFull && failure?.outcome == .notApplied)
        #expect(cluster.status(1).diskTrouble == .full)
        #expect(cluster.call(1, delete("old", context: context, type: type) { $0.w = .all }).isStored)
        for node in 1 ... 3 {
            #expect(cluster.held(node, "new", type: type) == nil)
            #expect(cluster.held(node, "old", type: type)?.isMarker == true)
            cluster[node].engine.room = nil
        }
        #expect(cluster.call(1, put("new", large, type: type)).isStored)
        #expect(cluster.status(1).diskTrouble == nil)
    }

    @Test(arguments: [[1]]) func writesWaitForCompactionAndKeepTheirOrder(short: [Int]) throws {
        let cluster = try TestCluster()
        _ = cluster.call(1, put("k", "first", type: "lww") { $0.w = .all })
        fill(short, of: cluster, isMakingRoom: true)
        let writes = cluster.ask(1, [put("k", large, type: "lww"), put("k", "last", type: "lww")])
        cluster.pass(.milliseconds(100))
        #expect(cluster.reply(writes[0]) == nil)
        for node in short { cluster[node].engine.room = nil }
        cluster.pass(.seconds(1))
        #expect(writes.allSatisfy { cluster.reply($0)?.isStored == true })
        #expect(cluster.call(2, get("k", type: "lww")).values == ["last"])
    }

    @Test func aWriteThatHasWaitedInVainIsRefused() throws {
        let cluster = try TestCluster()
        fill([1, 2, 3], of: cluster, isMakingRoom: true)
        let write = cluster.ask(1, put("k", large))
        cluster.pass(.milliseconds(100))
        fill([1, 2, 3], of: cluster)
        cluster.pass(.seconds(1))
        #expect(cluster.reply(write)?.failure?.code == .diskFull)
    }

    @Test func aKeyIsGivenATTLAndExpiresOnFullDisks() throws {
        let cluster = try TestCluster(
            types: [BucketType(name: "redis", n: 3, kind: TypeKind(rawValue: RedisUnion.name))])
        func call(_ operation: RedisOperation) -> ClientReply {
            cluster.call(1, update("k", RedisUnion.self, operation, bucketType: "redis"))
        }
        func field(_ name: String) -> RedisOperation {
            .fields([RedisPair(ByteBuffer(string: name), ByteBuffer(string: large))])
        }
        #expect(call(field("a")).isStored)
        cluster.pass(.seconds(1))
        fill([1, 2, 3], of: cluster)
        #expect(call(field("b")).failure?.code == .diskFull)
        #expect(call(.setLifetime(WallTime(milliseconds: cluster.now.wall.milliseconds + 2_000))).isStored)
        cluster.pass(.seconds(10))
        for node in 1 ... 3 { #expect(cluster.held(node, "k", type: "redis")?.payloadBytes ?? 0 == 0) }
    }

    @Test func ownersThatCannotRecordTheirStartServeReads() throws {
        let cluster = try TestCluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        for node in 1 ... 3 { cluster.kill(node) }
        for node in 1 ... 3 {
            cluster[node].engine.barrierFailure = .diskFull("no space")
            cluster.restart(node)
        }
        cluster.pass(.seconds(2))
        #expect(cluster.call(2, get("k")).values == ["v"])
        for node in 1 ... 3 { cluster[node].engine.barrierFailure = nil }
        #expect(cluster.call(2, put("other", "w")).isStored)
    }
}

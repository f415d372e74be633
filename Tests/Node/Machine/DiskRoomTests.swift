// Owners whose disks are nearly full.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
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

    /// Counts the objects' bytes that are sent to a node from now on.
    private func countBytes(to node: Int, in cluster: TestCluster) -> () -> Int {
        var bytes = 0
        cluster.swallow { message, _, to in
            guard to == node else { return false }
            switch message {
            case .store(let store): bytes += store.object.readableBytes
            case .offer(let offer):
                if case .batch(let all, _, _) = offer.status {
                    bytes += all.reduce(0) { $0 + 32 + ($1.object?.readableBytes ?? 0) }
                }
            case .scanReply(let reply):
                if case .batch(let all, _, _) = reply.status {
                    bytes += all.reduce(0) { $0 + ($1.object?.readableBytes ?? 0) }
                }
            default: break
            }
            return false
        }
        return { bytes }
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
            #expect(cluster.held(node, "old", type: type).map(LastWriterWins.withoutRemoved)?.isTombstone == true)
            cluster[node].engine.room = nil
        }
        #expect(cluster.call(1, put("new", large, type: type)).isStored)
        #expect(cluster.status(1).diskTrouble == nil)
    }

    /// The second owner has accepted a batch, and does not hear that it is chosen.
    @Test(arguments: [true, false]) func aWriteWaitsForTheRoomThatAnUnappliedBatchHolds(roomComes: Bool) throws {
        let play = try OrderingSchedule(without: nil)
        let (cluster, (a, b, _)) = (play.cluster, play.three)
        try play.makeHolder(a)
        play.allowAll(never: [.chosen])
        try play.write(create("k", large), at: a)
        fill([b], of: cluster)
        let other = try #require(cluster.neighbours(of: "k", "n").first)
        let write = cluster.ask(a, put(other, large) { ($0.w, $0.sloppy) = (.all, false) })
        cluster.settle()
        #expect(cluster.reply(write) == nil && cluster.status(b).diskTrouble == nil)
        if roomComes { cluster[b].engine.room = nil }
        play.release(.chosen)
        cluster.pass(.milliseconds(100))
        #expect(cluster.reply(write)?.isStored == roomComes)
        #expect(cluster.status(b).diskTrouble == (roomComes ? nil : .full))
    }

    @Test(arguments: [true, false]) func aLostRecordComesBackWhenThereIsRoom(isMakingRoom: Bool) throws {
        let (cluster, failure) = (try TestCluster(), StorageFailure.diskFull("what is left is needed for compaction"))
        #expect(cluster.call(1, put("k", large) { $0.w = .all }).isStored)
        let engine = cluster[2].engine
        (engine.corrupt, engine.isMakingRoom) = ([key("k").bytes], isMakingRoom)
        engine.refusalOfPuts = failure
        _ = cluster.call(2, get("k"))
        cluster.pass(.seconds(3))
        #expect(cluster[2].notes.contains(.writesRefused(failure)) == !isMakingRoom)
        engine.refusalOfPuts = nil
        cluster.pass(.seconds(20))
        #expect(cluster.held(2, "k")?.values == [large])
    }

    @Test func aFullOwnerPassesAWriteOn() throws {
        let cluster = try TestCluster()
        fill([1], of: cluster)
        #expect(cluster.call(1, put("k", large)).isStored)
        #expect(cluster.held(1, "k") == nil && cluster.held(2, "k")?.values == [large])
    }

    @Test(arguments: [[1], [2, 3]]) func writesWaitForCompactionAndKeepTheirOrder(short: [Int]) throws {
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

    @Test func antiEntropyBringsAFullOwnerTombstonesOnlyAndTheRestWhenThereIsRoom() throws {
        let cluster = try TestCluster()
        let context = cluster.call(1, put("old", large) { $0.w = .all }).context
        cluster.part(3)
        for number in 0 ..< 40 { #expect(cluster.call(1, put("k\(number)", large)).isStored) }
        #expect(cluster.call(1, delete("old", context: context)).isStored)
        fill([3], of: cluster)
        let sent = countBytes(to: 3, in: cluster)
        cluster.pass(.seconds(15))
        #expect(cluster.held(3, "old")?.values ?? [] == [])
        let before = sent()
        cluster.pass(.seconds(15))
        #expect(sent() == before)
        cluster[3].engine.room = nil
        cluster.pass(.seconds(10))
        #expect((0 ..< 40).allSatisfy { cluster.held(3, "k\($0)")?.values == [large] })
    }

    @Test func hintsForAFullOwnerAreTriedOneAtATime() throws {
        let cluster = try TestCluster(nodes: 4)
        let owners = cluster.owners("k")
        let names = cluster.neighbours(of: "k", "n", among: 1_000).prefix(20)
        fill([owners[2]], of: cluster)
        for name in names { #expect(cluster.call(owners[0], put(name, large)).isStored) }
        cluster.pass(.seconds(35))
        let sent = countBytes(to: owners[2], in: cluster)
        cluster.pass(.seconds(30))
        #expect((large.count ..< 3 * large.count).contains(sent()))
    }

    @Test func aRebuildWaitsForRoom() throws {
        let cluster = try TestCluster()
        for number in 0 ..< 20 { _ = cluster.call(1, put("k\(number)", large) { $0.w = .all }) }
        let empty = ToyEngine()
        empty.room = 0
        cluster.restart(3, from: empty)
        cluster.pass(.seconds(5))
        let sent = countBytes(to: 3, in: cluster)
        cluster.pass(.seconds(10))
        #expect(sent() == 0 && cluster[3].machine.service == .rebuilding)
        cluster[3].engine.room = nil
        cluster.pass(.seconds(10))
        #expect(cluster[3].machine.service == .serving && cluster.held(3, "k7")?.values == [large])
    }

    @Test func aHandoverWaitsForRoom() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        #expect(handover.write(1, large, w: 3).isStored)
        fill([handover.successor], of: cluster)
        try handover.begin()
        cluster.pass(.seconds(5))
        let sent = countBytes(to: handover.successor, in: cluster)
        cluster.pass(.seconds(10))
        #expect(sent() == 0 && !handover.status(1).mayBeFinalised)
        cluster[handover.successor].engine.room = nil
        cluster.pass(.seconds(5))
        #expect(handover.status(1).mayBeFinalised && cluster.held(handover.successor, "k")?.values == [large])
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

// Keys that very many incarnations have written can be overwritten, deleted and reclaimed like any other.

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

@Suite struct WideContextTests {
    private func dot(_ life: Int) -> Dot {
        Dot(ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 7, sub: UInt32(life))), 1)
    }

    /// Gives every node the object, as a repair does.
    private func plant(_ object: CausalObject, as key: ObjectKey, in cluster: TestCluster) {
        let store = Store(
            exchange: 0, epoch: cluster.layout.epoch, round: cluster.reclaim(1).round,
            group: cluster.layout.group(for: key, n: 3), key: key, object: object.encoded(), event: nil, durable: false)
        // One record handles a limited number of dots.
        for _ in 0 ... object.context.count / ClockAnnotation.maxDots {
            for node in 1 ... 3 { cluster.deliver(.store(store), from: node % 3 + 1, to: node) }
        }
    }

    @Test(arguments: [RedisOperation.remove, .assign(ByteBuffer(string: "0"), .forEver, .none)])
    func aNumberThatManyIncarnationsAddedToIsReplaced(by operation: RedisOperation) throws {
        let cluster = try TestCluster(settings: .fastRounds())
        let lives = Limits.maxRunDots + 100
        let occasion = Occasion(minter: dot(0).replica, now: cluster.now.wall)
        let addition = RedisOperation.add(RedisNumber(1), to: .string, isWhole: true)
        let tally = try RedisUnion.apply(addition, to: CausalObject(), occasion).payloads[0]
        var object = CausalObject()
        for life in 0 ..< lives { object.write(dot: dot(life), payload: tally, observed: VersionVector()) }
        let hot = key("hot", type: "redis")
        plant(object, as: hot, in: cluster)

        var request = ClientRequest(key: hot, operation: .update(operation.canonicalBytes(), context: nil, id: nil))
        request.options.w = .all
        let reply = cluster.call(2, request)
        #expect(reply.failure == nil)
        let minter = Int(reply.receipt.coordinator.rawValue)
        let dots = try #require(cluster.held(minter, "hot", type: "redis")).liveDots
        let group = cluster.layout.group(for: hot, n: 3)
        #expect(dots.count >= lives && dots.allSatisfy { cluster[minter].machine.clock(of: group).contains($0) })
        cluster.pass(.seconds(60))
        for node in 1 ... 3 {
            #expect(cluster.held(node, "hot", type: "redis")?.siblings.count == (operation == .remove ? nil : 1))
        }
    }

    @Test func aContextBeyondTheLimitIsTakenWhereTheKeyHasIt() throws {
        var limits = Limits()
        limits.maxContextEntries = 10
        var settings = ReplicationSettings.fastRounds()
        settings.retiredEntries = 0
        let cluster = try TestCluster(nodes: 5, settings: settings, limits: limits)
        let owner = cluster.owners("k")[0]
        var context: VersionVector?
        for _ in 0 ..< 15 {
            cluster.restart(owner)
            cluster.settle()
            context = cluster.call(owner, put("k", "v", context: context) { $0.w = .all }).context
        }
        try #require(context?.count == 15)
        let other = cluster.stranger(to: "k")
        #expect(cluster.call(other, get("k") { $0.floor = context }).values == ["v"])
        let written = cluster.call(other, put("k", "w", context: context) { $0.w = .all })
        #expect(cluster.call(other, get("k")).values == ["w"])
        #expect(cluster.call(owner, delete("k", context: written.context)).isStored)

        let madeUp = VersionVector((0 ... 10).map(dot))
        for node in [owner, other] {
            #expect(cluster.call(node, put("k", "x", context: madeUp)).failure?.code == .contextTooLarge)
        }
    }

    @Test func aKeyWhoseContextFillsTheObjectIsOverwrittenDeletedAndReclaimed() throws {
        var limits = Limits()
        (limits.maxValueBytes, limits.maxObjectBytes) = (100, 10_000)
        let cluster = try TestCluster(settings: .fastRounds(), limits: limits)
        var object = CausalObject()
        let value = Content(ByteBuffer(string: "v")).encoded()
        object.write(dot: dot(2_500), payload: value, observed: VersionVector((0 ..< 2_500).map(dot)))
        plant(object, as: key("k"), in: cluster)
        #expect(cluster.call(1, put("k", "longer", context: object.context) { $0.w = .all }).isStored)
        #expect(cluster.call(2, delete("k") { $0.w = .all }).isStored)
        cluster.pass(.seconds(30))
        #expect(cluster.copies("k") == 0)
        let longest = cluster[1].engine.log.filter(\.isRemoval).map(\.note.readableBytes).max() ?? 0
        #expect(longest < object.context.count * 10, "the note of the removal is split, so that any context fits")
    }
}

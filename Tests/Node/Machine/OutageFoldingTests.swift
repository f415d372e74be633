// Keys that grow with their updates stay bounded on nodes: while an owner is away, and with ids that clients made up.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct OutageFoldingTests {
    private let cluster: TestCluster

    /// A key has room for about 500 additions.
    init() throws {
        var (settings, limits) = (ReplicationSettings.fastRounds(), Limits())
        settings.largeObjectBytes = 200
        (limits.maxValueBytes, limits.maxObjectBytes) = (1_024, 4_096)
        cluster = try TestCluster(settings: settings, limits: limits)
    }

    private func read(_ node: Int = 1, _ r: Quorum = .quorum) -> ClientReply {
        cluster.call(node, get("k", type: "counters") { $0.r = r })
    }

    private func addMany(_ count: Int, through nodes: [Int], _ request: (Int) -> ClientRequest = { _ in add(1) }) {
        for number in 0 ..< count {
            let reply = cluster.call(nodes[number % nodes.count], request(number))
            guard reply.isStored else {
                Issue.record("addition \(number): \(reply)")
                return
            }
            if number % 20 == 19 { cluster.pass(.seconds(1)) }
        }
    }

    private func connect(_ a: UInt32, _ b: UInt32, _ isUp: Bool) {
        if isUp {
            cluster.connect(MemberNumber(a), MemberNumber(b))
        } else {
            cluster.disconnect(MemberNumber(a), MemberNumber(b))
        }
    }

    @Test func aCounterTakesAdditionsWhileAnOwnerIsDown() {
        cluster.kill(3)
        addMany(1_000, through: [1, 2])
        let during = read()
        #expect(during.value(ReplicatedCounter.self) == 1_000)
        // Released clients know the kinds 1 to 7.
        #expect(during.object?.siblings.allSatisfy { Array($0.payload.readableBytesView)[1] <= 7 } == true)
        cluster.restart(3)
        cluster.pass(.seconds(20))
        #expect(read(3, .all).value(ReplicatedCounter.self) == 1_000)
        #expect(cluster.held(3, "k", type: "counters").map { $0.siblings.count < 32 } == true)
    }

    @Test func aSketchTakesAdditionsWhileAnOwnerIsDown() {
        var all = DistinctSketch()
        cluster.kill(3)
        addMany(600, through: [1, 2]) { number in
            var sketch = DistinctSketch()
            sketch.insert(ByteBuffer(string: "\(number % 50)"))
            all.merge(sketch)
            return update("k", RedisUnion.self, .count(sketch), bucketType: "redis")
        }
        #expect(cluster.call(1, get("k", type: "redis")).value(RedisUnion.self)?.content == .sketch(all))
    }

    @Test func aResetAtTheAbsentOwnerTakesExactlyWhatItSaw() {
        addMany(10, through: [1])
        cluster.settle()
        for other: UInt32 in [1, 2] { connect(other, 3, false) }
        #expect(cluster.call(3, update("k", ReplicatedCounter.self, .reset) { $0.w = .count(1) }).isStored)
        addMany(300, through: [1, 2])
        for other: UInt32 in [1, 2] { connect(other, 3, true) }
        cluster.pass(.seconds(20))
        #expect(read(3, .all).value(ReplicatedCounter.self) == 300)
    }

    /// Node 3 hears of the additions through node 2, while node 1 folds them without it.
    @Test func anExcludedOwnerLeavesADeleteToAnother() throws {
        connect(1, 3, false)
        addMany(200, through: [1])
        cluster.pass(.seconds(5))
        let seen = try #require(read(3).object?.context)
        let reply = cluster.call(3, delete("k", context: seen, type: "counters"))
        #expect(reply.isStored && reply.receipt.written?.replica.member == MemberNumber(2), "\(reply)")
        #expect(read().value(ReplicatedCounter.self) == 0)
    }

    /// Its context could end in the middle of a fold.
    @Test func anAbsentOwnerDeletesNothingThatItHasNotSeen() throws {
        for other: UInt32 in [1, 2] { connect(other, 3, false) }
        addMany(110, through: [1])
        let seen = try #require(read().object?.context)
        let reply = cluster.call(3, delete("k", context: seen, type: "counters") { $0.w = .count(1) })
        #expect(reply.failure?.outcome == .notApplied, "\(reply)")
    }

    @Test func idsLeaveRoomForAdditionsWithoutOne() throws {
        cluster.kill(3)
        var taken: UInt64 = 0
        var reply = cluster.call(1, add(1, id: 0))
        while reply.isStored {
            taken += 1
            reply = cluster.call(1, add(1, id: taken))
        }
        #expect(reply.failure?.message == ReplicatedCounter.noRoomForID && reply.failure?.outcome == .notApplied)
        #expect(cluster.call(2, add(1, id: 0)).isStored, "a retry is still recognised")
        for _ in 0 ..< 20 {
            addMany(10, through: [1])
            cluster.pass(.seconds(3))
        }
        #expect(read().value(ReplicatedCounter.self) == Int64(taken) + 200)
    }

    @Test func additionsThatAFallbackTookAreFoldedOnce() throws {
        let cluster = try TestCluster(nodes: 4, settings: .fastRounds())
        let owners = (1 ... 4).filter { node in
            #expect(cluster.call(node, add(1)).isStored)
            cluster.settle()
            return cluster.held(node, "k", type: "counters") != nil
        }
        let fallback = try #require((1 ... 4).first { !owners.contains($0) })
        for owner in owners { cluster.kill(owner) }
        cluster.pass(.seconds(5))
        for _ in 0 ..< 60 {
            #expect(cluster.call(fallback, update("k", ReplicatedCounter.self, .add(1)) { $0.w = .count(1) }).isStored)
        }
        for owner in owners { cluster.restart(owner) }
        cluster.pass(.seconds(20))
        for owner in owners { #expect(cluster.call(owner, add(1)).isStored) }
        cluster.pass(.seconds(30))
        #expect(cluster.call(fallback, get("k", type: "counters") { $0.r = .all }).value(ReplicatedCounter.self) == 67)
        #expect(cluster.held(owners[0], "k", type: "counters").map { $0.siblings.count < 16 } == true)
    }

    @Test func madeUpIDsAreFoldedAfterADay() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        func moveClocks(toHour hour: Int64) {
            for member in cluster.numbers { cluster.skews[member] = .seconds(hour * 3_600) }
            cluster.pass(.seconds(20))
        }
        for number in 1 ... 100 as ClosedRange<UInt64> { #expect(cluster.call(1, add(1, id: number)).isStored) }
        cluster.pass(.seconds(5))
        for hour in [23, 25] as [Int64] {
            moveClocks(toHour: hour)
            #expect(cluster.call(1, add(1, id: 1)).isStored)
            cluster.pass(.seconds(20))
            let entries = try #require(cluster.held(2, "k", type: "counters")).siblings.count
            #expect(hour < 24 ? entries > 100 : entries < 5, "\(entries) entries after \(hour) hours")
        }
        #expect(cluster.call(1, get("k", type: "counters")).value(ReplicatedCounter.self) == 100)
    }
}

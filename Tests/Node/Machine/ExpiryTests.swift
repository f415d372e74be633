// TTLs where owners miss each other's writes, and where a clock is wrong from a node's start.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct ExpiryTests {
    private let one = MemberNumber(1)

    private func cluster(nodes: Int = 3, without omitted: OmittedRule? = nil) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.omitted = omitted
        let n = min(3, nodes)
        return try TestCluster(
            nodes: nodes, replicas: n, settings: settings, types: [.plainRedis(n: n)])
    }

    private func redis(_ operation: RedisOperation, on name: String = "k", w: Quorum? = nil) -> ClientRequest {
        var request = update(name, RedisUnion.self, operation, bucketType: "redis")
        request.options.w = w
        return request
    }

    private func members(_ names: String...) -> ElementList { ElementList(names.map { ByteBuffer(string: $0) }) }

    private func value(_ cluster: TestCluster, at node: Int) -> RedisValue? {
        cluster.call(node, get("k", type: "redis") { $0.r = .all }).value(RedisUnion.self)
    }

    /// The set of a and b, at all owners.
    @discardableResult
    private func fill(_ cluster: TestCluster, lasting span: TimeSpan) -> WallTime {
        let end = WallTime(milliseconds: cluster.now.wall.milliseconds + span.milliseconds)
        #expect(cluster.call(1, redis(.addMembers(members("a", "b")), w: .all)).isStored)
        #expect(cluster.call(1, redis(.setLifetime(end), w: .all)).isStored)
        return end
    }

    /// The third owner has neither removal when it takes the addition.
    @Test(arguments: [false, true]) func aNewKeyInheritsNoTTLThroughAnOwnerThatLags(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .droppingOrphanedTTLs : nil)
        let end = fill(cluster, lasting: .seconds(900))
        cluster.onSend = { _, _, to in to != MemberNumber(3) }
        let tokens = [
            cluster.ask(1, redis(.take(members("a"), from: .set))),
            cluster.ask(2, redis(.take(members("b"), from: .set))),
        ]
        cluster.settle()
        #expect(tokens.allSatisfy { cluster.reply($0)?.isStored == true })
        cluster.onSend = nil
        #expect(cluster.call(3, redis(.addMembers(members("c")))).isStored)
        cluster.pass(.seconds(10))
        #expect(value(cluster, at: 2) == RedisValue(.set(members("c").elements), until: isMutant ? end : nil))
    }

    @Test(arguments: [false, true]) func anAdditionOnTheSmallSideOfAPartitionExpires(isMutant: Bool) throws {
        let cluster = try cluster(nodes: 5, without: isMutant ? .markingAdditions : nil)
        fill(cluster, lasting: .seconds(5))
        let owners = cluster.owners("k", type: "redis")
        let small = [owners[2], try #require((1 ... 5).first { !owners.contains($0) })]
        let links = small.flatMap { a in
            (1 ... 5).filter { !small.contains($0) }.map { (MemberNumber(UInt32(a)), MemberNumber(UInt32($0))) }
        }
        for (a, b) in links { cluster.disconnect(a, b) }
        #expect(cluster.call(small[0], redis(.addMembers(members("c")))).isStored)
        cluster.pass(.seconds(10))
        for (a, b) in links { cluster.connect(a, b) }
        cluster.pass(.seconds(20))
        #expect(value(cluster, at: 1) == RedisValue(isMutant ? .set(members("c").elements) : .nothing))
    }

    /// One other member cannot say which of two clocks is wrong, and is enough for a quorum.
    @Test(arguments: [false, true]) func aNodeThatStartsWithAWrongClockRemovesNothing(isMutant: Bool) throws {
        let cluster = try cluster(without: isMutant ? .agreeingOnTime : nil)
        let end = fill(cluster, lasting: .seconds(3_600))
        cluster.skews[one] = .seconds(7_200)
        cluster.restart(1, reaching: [2])
        cluster.pass(.seconds(5))
        #expect(cluster.call(1, redis(.addMembers(members("c")))).isStored)
        #expect(cluster.call(1, redis(.addMembers(members("c")), on: "without a TTL")).isStored)
        cluster.pass(.seconds(5))
        let whole = RedisValue(.set(members("a", "b", "c").elements), until: end)
        #expect(value(cluster, at: 2) == (isMutant ? RedisValue(.set(members("c").elements)) : whole))
    }

    @Test func aNodeThatStartsWithAClockBehindAddsNothingToAnExpiredKey() throws {
        let cluster = try cluster()
        cluster.pass(.milliseconds(100))
        fill(cluster, lasting: .seconds(1))
        cluster.kill(1)
        cluster.pass(.milliseconds(1_100))
        cluster.skews[one] = .seconds(-7_200)
        cluster.restart(1, reaching: [2])
        #expect(cluster.call(1, redis(.addMembers(members("c")))).isStored)
        cluster.pass(.seconds(10))
        #expect(value(cluster, at: 2) == RedisValue(.set(members("c").elements)))
    }

    @Test(arguments: [0, 7_200] as [Int64]) func aReadWaitsUntilANodeThatStartsKnowsTheTime(error: Int64) throws {
        let cluster = try cluster(nodes: 5)
        fill(cluster, lasting: .seconds(3_600))
        cluster.skews[one] = .seconds(error)
        cluster.restart(1, reaching: [])
        let token = cluster.ask(1, get("k", type: "redis"))
        for other in UInt32(2) ... 5 {
            cluster.connect(one, MemberNumber(other))
            cluster.settle()
            if !cluster[1].machine.isClockAgreed { #expect(cluster.reply(token) == nil) }
        }
        #expect(cluster[1].machine.isClockAgreed)
        #expect(cluster.reply(token)?.object?.siblings.count == 3)
    }

    @Test func twoNodesWhoseClocksDifferRefuseOnlyWhatInvolvesATTL() throws {
        let cluster = try cluster(nodes: 2)
        fill(cluster, lasting: .seconds(3_600))
        cluster.skews[one] = .seconds(7_200)
        cluster.restart(1)
        cluster.pass(.seconds(10))
        #expect(cluster.call(1, redis(.addMembers(members("c")))).failure?.outcome == .notApplied)
        #expect(cluster.call(1, redis(.addMembers(members("c")), on: "without a TTL")).isStored)
        #expect(value(cluster, at: 2)?.content == .set(members("a", "b").elements))
    }

    @Test func aSingleNodeNeedsNobodyToConfirmItsClock() throws {
        let cluster = try cluster(nodes: 1)
        fill(cluster, lasting: .seconds(2))
        #expect(cluster.call(1, redis(.addMembers(members("c")))).isStored)
        cluster.pass(.seconds(5))
        #expect(value(cluster, at: 1) == RedisValue(.nothing))
    }
}

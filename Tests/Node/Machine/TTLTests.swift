// TTLs of values and of replicated types: what expires, that it never returns, and that its records go.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

private func add(_ element: String, ttl: TTL? = nil, w: Quorum = .all) -> ClientRequest {
    update("k", ReplicatedSet.self, .add(ByteBuffer(string: element))) { ($0.ttl, $0.w) = (ttl, w) }
}

private func increment(_ amount: Int64, ttl: TTL? = nil) -> ClientRequest {
    update("k", ReplicatedCounter.self, .add(amount)) { ($0.ttl, $0.w) = (ttl, .all) }
}

extension TestCluster {
    fileprivate func elements(through node: Int = 1, r: Quorum = .all) -> [String]? {
        call(node, get("k", type: "sets") { $0.r = r }).value(ReplicatedSet.self)?.map { String(buffer: $0) }
    }

    fileprivate var sum: Int64? { call(2, get("k", type: "counters") { $0.r = .all }).value(ReplicatedCounter.self) }

    fileprivate func records(type: String) -> Int { owners("k", type: type).count { held($0, "k", type: type) != nil } }

    /// The wall clocks move on and no timer fires, so that nothing is removed in the background meanwhile.
    fileprivate func skip(_ span: TimeSpan) {
        for member in numbers { skews[member] = (skews[member] ?? .zero) + span }
    }

    func set(_ properties: BucketProperties, type: String = "default", at node: Int = 1) {
        let change = PropertiesChange(
            bucket: key("k", type: type).prefixes.bucket, patch: PropertiesPatch(replacingAllWith: properties))
        feed(.setProperties(newToken(), change), to: MemberNumber(UInt32(node)))
        settle()
    }
}

@Suite struct TTLTests {
    private static let types = ClusterDefinition.standardBucketTypes(replicas: 3, defaultKind: .siblings)

    private func cluster(nodes: Int = 3, _ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster
    {
        var settings = ReplicationSettings.fastRounds()
        settings.maxClockSkew = .seconds(30)
        change(&settings)
        let cluster = try TestCluster(nodes: nodes, settings: settings, types: Self.types)
        cluster.pass(.seconds(2))
        return cluster
    }

    // MARK: Values

    @Test func eachSiblingExpiresAtItsOwnTimeAndTheKeysRecordsGo() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, put("k", "short") { $0.ttl = .seconds(3) }).isStored)
        #expect(cluster.call(2, put("k", "long") { $0.ttl = .seconds(20) }).isStored)
        #expect(cluster.call(3, get("k")).values == ["long", "short"])
        cluster.pass(.seconds(3))
        #expect(cluster.call(3, get("k")).values == ["long"])
        cluster.pass(.seconds(17))
        #expect(cluster.call(3, get("k")).values == [])
        cluster.pass(.seconds(20))
        #expect(cluster.records(type: "default") == 0)
    }

    @Test func aPutWithoutATTLReplacesAValueAndItsDeadline() throws {
        let cluster = try cluster()
        let first = cluster.call(1, put("k", "a") { $0.ttl = .seconds(2) })
        #expect(cluster.call(2, put("k", "b", context: first.context)).isStored)
        cluster.pass(.seconds(20))
        #expect(cluster.call(3, get("k")).values == ["b"])
    }

    @Test func anExpiredWinnerUncoversNoValueThatItHid() throws {
        let cluster = try cluster()
        cluster.part(1)
        #expect(cluster.call(1, put("k", "loser", type: "lww") { $0.w = .one }).isStored)
        cluster.skip(.milliseconds(10))
        #expect(cluster.call(2, put("k", "winner", type: "lww") { $0.ttl = .seconds(4) }).isStored)
        cluster.onSend = nil
        #expect(cluster.call(2, get("k", type: "lww") { $0.r = .all }).values == ["winner"])
        cluster.skip(.seconds(5))
        #expect(cluster.call(2, get("k", type: "lww") { $0.r = .all }).values == [])
        cluster.pass(.seconds(30))
        #expect(cluster.records(type: "lww") == 0)
    }

    @Test(arguments: [OrderedMode.default, .off]) func aConditionFindsAnExpiredValueAbsent(ordered: OrderedMode) throws
    {
        let cluster = try cluster()
        func claim(_ name: String) -> ClientReply {
            cluster.call(2, put("k", name, condition: .absent) { ($0.ttl, $0.ordered) = (.seconds(5), ordered) })
        }
        #expect(claim("ada").isStored)
        #expect(claim("bob").failure?.code == .preconditionFailed)
        cluster.skip(.seconds(6))
        #expect(claim("eve").isStored)
        #expect(cluster.call(1, get("k")).values == ["eve"])
    }

    @Test func aBucketsDefaultAppliesUnlessTheWriteSaysOtherwise() throws {
        let cluster = try cluster()
        cluster.set(BucketProperties(ttl: .seconds(5)))
        for (name, ttl) in [("default", nil), ("never", TTL.never), ("long", .hours(1))] {
            #expect(cluster.call(3, put("k", name) { $0.ttl = ttl }).isStored)
        }
        cluster.pass(.seconds(6))
        #expect(cluster.call(2, get("k")).values == ["long", "never"])
    }

    // MARK: Replicated types

    @Test func aKeyExpiresAsAWholeAndEachTTLReplacesTheLast() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, add("before")).isStored)
        #expect(cluster.call(2, add("with", ttl: .hours(1))).isStored)
        #expect(cluster.call(3, add("shorter", ttl: .seconds(10))).isStored)
        let deadline = WallTime(milliseconds: cluster.now.wall.milliseconds + 10_000)
        cluster.pass(.seconds(5))
        #expect(cluster.call(1, add("inheriting")).isStored)
        #expect(cluster.elements() == ["before", "inheriting", "shorter", "with"])
        #expect(cluster.call(1, get("k", type: "sets")).receipt.expires == deadline)
        cluster.skip(.seconds(5))
        #expect(cluster.elements() == [])
        cluster.pass(.seconds(30))
        #expect(cluster.records(type: "sets") == 0)
    }

    @Test func neverClearsATTLAlsoBesideAnUpdateThatStillKnewIt() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, add("a", ttl: .seconds(10))).isStored)
        cluster.part(3)
        #expect(cluster.call(3, add("b", w: .one)).isStored)
        #expect(cluster.call(1, add("c", ttl: .never, w: .quorum)).isStored)
        cluster.onSend = nil
        cluster.pass(.seconds(40))
        #expect(cluster.elements() == ["a", "b", "c"])
    }

    @Test func anEmptiedKeyHandsNoTTLOn() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, add("a", ttl: .seconds(10))).isStored)
        #expect(
            cluster.call(1, update("k", ReplicatedSet.self, .remove(ByteBuffer(string: "a"))) { $0.w = .all }).isStored)
        #expect(cluster.call(2, add("b")).isStored)
        cluster.pass(.seconds(30))
        #expect(cluster.elements() == ["b"])
    }

    /// One owner alone takes the write, and knows the expired entries or has never seen the key.
    @Test(arguments: [false, true]) func aWriteAfterTheDeadlineNeedsNoMajorityAndRevivesNothing(isUnaware: Bool) throws
    {
        let cluster = try cluster()
        if isUnaware { cluster.part(3) }
        #expect(cluster.call(1, add("old", ttl: .seconds(5), w: isUnaware ? .quorum : .all)).isStored)
        cluster.part(3)
        cluster.skip(.seconds(6))
        #expect(cluster.call(3, add("new", ttl: .hours(1), w: .one)).isStored)
        #expect(cluster.elements(through: 3, r: .one) == ["new"])
        cluster.onSend = nil
        #expect(cluster.elements() == ["new"])
        cluster.pass(.seconds(30))
        #expect(cluster.elements() == ["new"])
        // The element and its mark.
        #expect(cluster.held(1, "k", type: "sets")?.siblings.count == 2)
    }

    @Test func anOwnerThatHasMissedAnExtensionRemovesNothing() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, add("a", ttl: .seconds(5))).isStored)
        cluster.part(3)
        #expect(cluster.call(1, add("b", ttl: .hours(1), w: .quorum)).isStored)
        cluster.pass(.seconds(20))
        #expect(cluster.call(3, add("c", w: .one)).isStored)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(cluster.elements() == ["a", "b", "c"])
    }

    @Test func anAdditionThatTheRemovalHasNotSeenExpiresToo() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, add("a", ttl: .seconds(5))).isStored)
        cluster.part(3)
        #expect(cluster.call(3, add("unseen", w: .one)).isStored)
        cluster.pass(.seconds(25))
        #expect(cluster.held(1, "k", type: "sets")?.isTombstone == true)
        cluster.onSend = nil
        #expect(cluster.elements(through: 3, r: .one) == [])
        cluster.pass(.seconds(60))
        #expect(cluster.elements() == [])
    }

    @Test func aFoldedCounterExpiresWholeAndBeginsAgainAtZero() throws {
        let cluster = try cluster { $0.foldedEntries = 8 }
        for number in 0 ..< 60 { #expect(cluster.call(1 + number % 3, increment(1, ttl: .seconds(30))).isStored) }
        cluster.pass(.seconds(15))
        #expect(cluster.numbers.contains { cluster.nodes[$0]?.machine.counters.folds != 0 })
        #expect(cluster.sum == 60)
        cluster.skip(.seconds(16))
        #expect(cluster.sum == 0)
        #expect(cluster.call(2, increment(5)).isStored)
        #expect(cluster.sum == 5)
        cluster.pass(.seconds(30))
        #expect(cluster.sum == 5)
    }

    @Test func aSetInPagesExpiresForReadsOfElementsAndCounts() throws {
        let cluster = try cluster { $0.knownObjectBytes = 0 }
        let many = (0 ..< 500).map { ByteBuffer(string: "element \(1_000_000 + $0)") }
        #expect(cluster.call(1, update("k", ReplicatedSet.self, SetOperation(adds: many)) { $0.w = .all }).isStored)
        #expect(cluster.call(2, add("last", ttl: .seconds(10))).isStored)
        func read(_ part: CollectionPart) -> CausalObject? {
            cluster.call(3, get("k", type: "sets") { $0.projection = Projection(of: part) }).object
        }
        func has(_ element: ByteBuffer) -> Bool? {
            read(.entries(HashRanges(names: [element]))).flatMap { try? ReplicatedSet.value(of: $0).contains(element) }
        }
        #expect(read(.count).map(ReplicatedSet.count(inAnswer:)) == 501 && has(many[7]) == true)
        cluster.skip(.seconds(11))
        #expect(read(.count).map(ReplicatedSet.count(inAnswer:)) == 0 && has(many[7]) == false)
        #expect(cluster.call(1, add("new")).isStored)
        #expect(read(.count).map(ReplicatedSet.count(inAnswer:)) == 1 && has(many[7]) == false)
        cluster.pass(.seconds(30))
        #expect(cluster.held(2, "k", type: "sets")?.siblings.count == 1)
    }

    @Test func aMapsFieldsExpireTogether() throws {
        let cluster = try cluster()
        let operation = MapOperation.update("n", ReplicatedCounter.self, .add(2))
        func value() -> MapValue? { cluster.call(2, get("k", type: "maps")).value(ReplicatedMap.self) }
        #expect(cluster.call(1, update("k", ReplicatedMap.self, operation) { $0.ttl = .seconds(5) }).isStored)
        let once = value()
        #expect(once?.entries.count == 1)
        cluster.skip(.seconds(6))
        #expect(value()?.entries.isEmpty == true)
        #expect(cluster.call(3, update("k", ReplicatedMap.self, operation)).isStored)
        #expect(value() == once)
    }

    // MARK: Refusals

    @Test func aTTLThatCannotHoldIsRefused() throws {
        let cluster = try cluster()
        #expect(
            cluster.call(1, put("k", "v") { $0.ttl = .seconds(0) }).failure?.message.contains("1ms to 36500d") == true)
        let stock = update("k", BoundedCounter.self, .add(1)) { $0.ttl = .seconds(5) }
        #expect(cluster.call(1, stock).failure?.message.contains("cannot be deleted") == true)
    }

    @Test func aNodeWhoseClockNobodyConfirmsTakesWritesAndJudgesNoDeadline() throws {
        let cluster = try cluster()
        #expect(cluster.call(1, put("k", "v") { ($0.ttl, $0.w) = (.hours(1), .all) }).isStored)
        cluster.skews[MemberNumber(3)] = .seconds(7_200)
        cluster.restart(3, reaching: [])
        #expect(cluster.call(3, get("k") { $0.r = .one }).failure?.code == .notInSync)
        #expect(cluster.call(3, put("k", "w") { ($0.ttl, $0.w) = (.hours(1), .one) }).isStored)
        cluster.pass(.seconds(20))
        #expect(cluster.held(3, "k")?.siblings.count == 2)
    }
}

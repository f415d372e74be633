// Contexts of values stay short however often their owners restart, and no client can tell (INV 6; Rules, section 4, rule 15).

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct RetirementTests {
    private func cluster(without omitted: OmittedRule? = nil) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds(without: omitted)
        settings.retiredEntries = 3
        return try TestCluster(settings: settings)
    }

    /// Replaces what the node holds, and returns the context of the answer.
    @discardableResult
    private func replace(at node: Int, in cluster: TestCluster, ordered: OrderedMode? = nil) throws -> VersionVector {
        let request = put("k", "v", context: cluster.held(node, "k")?.context) { $0.ordered = ordered }
        defer { cluster.settle() }
        return try #require(cluster.call(node, request).context)
    }

    /// Three incarnations of node 1 write the key, and a fourth is running. Returns the context of the last write.
    private func gatherEntries(in cluster: TestCluster) throws -> VersionVector {
        for _ in 0 ..< 3 {
            try replace(at: 1, in: cluster)
            cluster.restart(1)
            cluster.pass(.seconds(1))
        }
        return try #require(cluster.held(1, "k")).context
    }

    /// Marks those entries, and lets the marks rest.
    private func markEntries(in cluster: TestCluster) throws {
        #expect(try replace(at: 1, in: cluster).marked.count == 3)
        cluster.pass(.seconds(20))
    }

    private func entries(in cluster: TestCluster) -> [Int?] { (1 ... 3).map { cluster.held($0, "k")?.context.count } }

    private func faults(in cluster: TestCluster) -> Int {
        (1 ... 3).reduce(0) { $0 + Int(cluster[$1].machine.counters.causalityFaults) }
    }

    @Test(arguments: [OrderedMode.off, .all])
    func aKeyThatIsWrittenOnceBetweenRestartsKeepsAShortContext(ordered: OrderedMode) throws {
        let cluster = try cluster()
        for restart in 0 ..< 18 {
            cluster.restart(1 + restart % 3)
            cluster.pass(.seconds(10))
            #expect(try replace(at: 1 + restart % 3, in: cluster, ordered: ordered).count <= 12)
        }
        #expect(cluster.call(2, get("k") { $0.r = .all }).values == ["v"])
        #expect(faults(in: cluster) == 0)
    }

    @Test func aClientThatWritesAllTheTimeWithItsLastAnswerGetsAShortContext() throws {
        let cluster = try cluster()
        var context = try gatherEntries(in: cluster)
        for _ in 0 ..< 60 {
            context = try #require(cluster.call(1, put("k", "v", context: context)).context)
            cluster.pass(.milliseconds(500))
        }
        #expect(context.count == 1 && entries(in: cluster) == [1, 1, 1])
    }

    @Test func aContextFromBeforeTheRetirementReplacesNothingLaterAndIsStillAFloor() throws {
        let cluster = try cluster()
        let old = try gatherEntries(in: cluster)
        try markEntries(in: cluster)
        try replace(at: 1, in: cluster)
        #expect(entries(in: cluster) == [1, 1, 1])
        #expect(cluster.call(2, get("k") { $0.floor = old }).values == ["v"])
        #expect(cluster.call(2, put("k", "late", condition: .unmodified(old))).isUnmet)
        #expect(cluster.call(2, put("k", "late", context: old)).isStored)
        #expect(cluster.call(3, get("k") { $0.r = .all }).values == ["late", "v"])
    }

    @Test func entriesThatARepairBringsBackChangeNoCondition() throws {
        let cluster = try cluster()
        _ = try gatherEntries(in: cluster)
        try markEntries(in: cluster)
        cluster.part(3)
        let short = try replace(at: 1, in: cluster)
        cluster.onSend = nil
        let long = try #require(cluster.call(1, get("k") { $0.r = .all }).object).context
        cluster.settle()
        #expect(short.count == 1 && long.count == 7 && entries(in: cluster) == [7, 7, 7])
        #expect(vtag(ofContext: short) == vtag(ofContext: long))
        #expect(cluster.call(2, put("k", "next", condition: .unmodified(short))).isStored)
    }

    @Test func aDeleteOfOneSiblingFailsTheConditionOnceItIsMarked() throws {
        let cluster = try cluster()
        let first = try gatherEntries(in: cluster)
        _ = cluster.call(1, put("k", "beside"))
        let both = try #require(cluster.held(1, "k")).context
        _ = cluster.call(2, delete("k", context: first))
        #expect(cluster.held(1, "k")?.context.marked == first)
        #expect(cluster.call(1, put("k", "next", condition: .unmodified(both))).isUnmet)
    }

    @Test func aSlowReadShowsNoValueThatWasRetiredMeanwhile() throws {
        let cluster = try cluster()
        _ = try gatherEntries(in: cluster)
        var held: [Message] = []
        cluster.swallow { message, from, to in
            guard case .fetch = message, from == 2 else { return false }
            if to == 3 { held.append(message) }
            return true
        }
        let read = cluster.ask(2, get("k") { $0.timeout = .seconds(50) })
        try markEntries(in: cluster)
        try replace(at: 1, in: cluster)
        try #require(entries(in: cluster) == [1, 1, 1] && cluster.reply(read) == nil)
        cluster.onSend = nil
        cluster.deliver(try #require(held.first), from: 2, to: 3)
        #expect(cluster.reply(read)?.values == ["v"])
    }

    @Test(arguments: [nil, OmittedRule.restOfMarks])
    func entriesStayWhileAnOwnerIsAway(omitted: OmittedRule?) throws {
        let cluster = try cluster(without: omitted)
        _ = try gatherEntries(in: cluster)
        cluster.kill(3)
        try markEntries(in: cluster)
        #expect(try replace(at: 1, in: cluster).count == (omitted == nil ? 7 : 1))
        cluster.restart(3)
        cluster.pass(.seconds(5))
        // The owner's replaced value looks like one that the others have lost.
        _ = cluster.call(3, get("k") { $0.r = .all })
        cluster.settle()
        #expect((faults(in: cluster) == 0) == (omitted == nil))
    }

    @Test func aReplayDoesNotOfferTheEventsOfRetiredEntries() throws {
        let cluster = try cluster()
        _ = try gatherEntries(in: cluster)
        try markEntries(in: cluster)
        try replace(at: 1, in: cluster)
        let group = cluster.layout.group(for: key("k"), n: 3)
        // Adverts would make it forget them again.
        cluster.swallow { message, _, _ in if case .adverts = message { true } else { false } }
        for node in 1 ... 2 {
            cluster.restart(node)
            cluster.pass(.seconds(1))
            let pull = Pull(
                exchange: 1, epoch: cluster.layout.epoch, group: group, handled: PartitionClock(), wanted: [],
                maxBytes: 1 << 20)
            cluster.deliver(.pull(pull), from: 3, to: node)
            cluster.pass(.seconds(1))
            #expect(cluster[node].machine.counters.offersMade == 1)
            #expect(cluster[node].machine.counters.renewals == 0)
        }
    }
}

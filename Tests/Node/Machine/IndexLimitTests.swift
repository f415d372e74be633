// An owner that is away for long: the others' indexes keep within their room, and it gets everything all the same.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct IndexLimitTests {
    private func cluster(room: Int, _ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds()
        settings.maxIndexBytes = room
        change(&settings)
        return try TestCluster(settings: settings)
    }

    @Test(arguments: [false, true]) func whoWasAwayTooLongTakesTheContent(othersRestart: Bool) throws {
        let cluster = try cluster(room: 1_000)
        cluster.kill(3)
        for i in 0 ..< 300 {
            _ = cluster.call(1, put("k\(i)", "v\(i)"))
            guard i % 10 == 9 else { continue }
            cluster.pass(.seconds(3))
            // An event takes more than 24 bytes; the last ten were not known to be elsewhere at the last look.
            for node in 1 ... 2 { #expect(cluster.status(node).exchange.indexedEvents <= 1_000 / 24 + 10) }
        }
        #expect(cluster.status(1).exchange.indexedEvents > 0, "what there is room for stays")
        #expect(cluster[1].machine.counters.forgottenEarly == 300 - cluster.status(1).exchange.indexedEvents)
        if othersRestart { for node in 1 ... 2 { cluster.restart(node) } }
        cluster.restart(3)
        cluster.pass(.seconds(30))
        for i in 0 ..< 300 { #expect(cluster.held(3, "k\(i)")?.values == ["v\(i)"]) }
        for node in 1 ... 3 {
            #expect(cluster.status(node).exchange.lackedEvents + cluster.status(node).exchange.indexedEvents == 0)
            #expect(!cluster[node].notes.contains(.quarantined))
        }
    }

    @Test(arguments: [false, true]) func busyOwnersForgetBeforeTheTickWhatAllHave(isOneAway: Bool) throws {
        let cluster = try cluster(room: 1 << 20) { ($0.exchangeEvents, $0.exchangeInterval) = (20, .seconds(3_600)) }
        if isOneAway { cluster.kill(3) }
        for i in 0 ..< 210 {
            #expect(cluster.call(1, put("k\(i)", "v")).isStored)
            cluster.pass(.milliseconds(50))
        }
        for node in 1 ... 2 { #expect(cluster.status(node).exchange.indexedEvents == (isOneAway ? 210 : 10)) }
    }

    @Test func whatNobodyElseHasIsNotForgotten() throws {
        let cluster = try cluster(room: 0)
        for node in 2 ... 3 { cluster.kill(node) }
        for i in 0 ..< 20 {
            #expect(cluster.call(1, put("k\(i)", "v") { $0.w = .one }).isStored)
            cluster.pass(.seconds(2))
        }
        #expect(cluster.status(1).exchange.indexedEvents == 20)
    }

    /// Writes of long keys at the first node, in one tick. 1,100 of them take more than the least quota.
    private func fill(_ cluster: TestCluster) -> [String] {
        let names = (0 ..< 1_100).map { "\($0)" + String(repeating: "k", count: 990) }
        let tokens = cluster.ask(1, names.map { put($0, "v") { $0.w = .one } })
        cluster.pass(.seconds(15))
        #expect(tokens.allSatisfy { cluster.reply($0)?.isStored == true })
        return names
    }

    @Test(arguments: [false, true]) func aLoneOwnerRefusesWritesAtItsQuota(othersAreConnected: Bool) throws {
        let cluster = try cluster(room: 1 << 20)
        for node in 2 ... 3 { if othersAreConnected { cluster[node].diskHangs = true } else { cluster.kill(node) } }
        let names = fill(cluster)
        let failure = cluster.call(1, put(names[0], "w") { $0.w = .one }).result.failure
        #expect(failure?.code == .insufficientReplicas && failure?.outcome == .notApplied)
        #expect(failure?.message.contains("replication.maxIndexBytes") == true)
        #expect(cluster.status(1).exchange.indexedEvents == 1_100)
        #expect(cluster.status(1).waiting.contains { $0.why.contains("replication.maxIndexBytes") })
        #expect(cluster.call(1, get(names[0]) { $0.r = .one }).object?.values == ["v"])
        if othersAreConnected { cluster[2].diskHangs = false } else { cluster.restart(2) }
        cluster.pass(.seconds(5))
        #expect(cluster.call(1, put(names[0], "w")).isStored)
        #expect(!cluster.status(1).waiting.contains { $0.why.contains("replication.maxIndexBytes") })
    }

    @Test(arguments: [1, 2]) func noQuotaHoldsWhereAllOwnersAreThere(owners: Int) throws {
        var settings = ReplicationSettings.fastRounds()
        settings.maxIndexBytes = 0
        let cluster = try TestCluster(nodes: owners, replicas: owners, settings: settings)
        #expect(cluster.call(1, put(fill(cluster)[0], "w")).isStored)
    }

    /// The first two owners change "k" and forget the event; the third hears of it, and does not get it.
    private func outrunTheThird(_ cluster: TestCluster, _ change: () -> Void) {
        _ = cluster.call(1, put("k", "old") { $0.w = .all })
        cluster.pass(.seconds(5))
        cluster.swallow { message, from, to in (message.isStore && to == 3) || (message.isPull && from == 3) }
        change()
        cluster.pass(.seconds(5))
        _ = cluster.call(1, put("other", "v"))
        cluster.pass(.seconds(30))
        for node in 1 ... 2 { #expect(cluster.status(node).exchange.indexedEvents <= 1) }
    }

    /// The third owner takes part in the rounds: only its word holds the marker.
    @Test func aMarkerStaysThoughItsEventIsForgotten() throws {
        let cluster = try cluster(room: 0)
        outrunTheThird(cluster) { _ = cluster.call(1, delete("k")) }
        for node in 1 ... 2 { #expect(cluster.held(node, "k")?.isTombstone == true) }
        cluster.onSend = nil
        cluster.pass(.seconds(60))
        #expect(cluster.copies("k") == 0)
    }

    @Test(arguments: [1, 2]) func noClockIsAdoptedFromWhoCannotReadARecord(source: Int) throws {
        let cluster = try cluster(room: 0)
        outrunTheThird(cluster) { _ = cluster.call(1, put("k", "new")) }
        cluster[source].engine.corrupt.insert(key("k").bytes)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(cluster.held(3, "k")?.values.contains("new") == true)
        #expect(cluster.status(3).exchange.lackedEvents == 0)
        #expect(!cluster[3].notes.contains(.quarantined))
    }

    @Test func aRecordThatAllSourcesHaveLostKeepsNoOtherAway() throws {
        let cluster = try cluster(room: 0) { $0.scanBatchBytes = 1_024 }
        let names = cluster.neighbours(of: "k", "z").prefix(12)
        outrunTheThird(cluster) {
            for name in ["k"] + names { _ = cluster.call(1, put(name, String(repeating: "n", count: 200))) }
        }
        for source in 1 ... 2 { cluster[source].engine.corrupt.insert(key("k").bytes) }
        cluster.onSend = nil
        cluster.pass(.seconds(15))
        #expect(names.filter { cluster.held(3, $0) == nil } == [])
        #expect(cluster.held(3, "k")?.values == ["old"], "the last record there is stays")
        #expect(cluster.status(3).exchange.lackedEvents > 0, "and is known to be behind")
    }

    @Test func anOwnRecordThatWasUnreadableMeanwhileIsNotBelievedAgain() throws {
        let cluster = try cluster(room: 0)
        outrunTheThird(cluster) { _ = cluster.call(1, put("k", "new")) }
        cluster[3].engine.corrupt.insert(key("k").bytes)
        cluster.swallow { message, _, _ in message.isFetch }
        cluster.pass(.seconds(30))
        #expect(cluster.status(3).exchange.lackedEvents == 0)
        cluster[3].engine.corrupt = []
        cluster.onSend = nil
        // Over the old record this would show that the own clock vouches for what is not there.
        let repair = cluster.repair("k", try #require(cluster.held(1, "k")), round: cluster.reclaim(1).round)
        cluster.deliver(repair, from: 1, to: 3)
        cluster.pass(.seconds(5))
        #expect(cluster.held(3, "k")?.values.contains("new") == true)
        #expect(!cluster[3].notes.contains(.quarantined))
    }
}

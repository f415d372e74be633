// What a lost record leaves behind: events that are handled no more, also after a restart; and a key that an operator must write off.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct AfterALossTests {
    private func lose(at owner: Int, in cluster: TestCluster) {
        cluster[owner].engine.corrupt = [key("k").bytes]
        _ = cluster.call(owner, get("k") { $0.r = .all })
        cluster.settle()
    }

    /// Seed 890000736. The notes of older records tell of the event still. Who believed them would have others drop it as deleted.
    @Test func anEventThatWasLostStaysUnhandledAfterARestartUntilItComesBack() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        let late = try cluster.loseWriteThatOneNodeHas("b")
        guard case .store(let store) = late, let dot = store.event?.dot else { throw CancellationError() }
        lose(at: 1, in: cluster)
        try #require(cluster.held(1, "k")?.values == ["a"])
        cluster.restart(1)
        #expect(!cluster[1].machine.clock(of: store.group).contains(dot))

        cluster.deliver(late, from: 1, to: 2)
        cluster.pass(.seconds(5))
        #expect(cluster.held(1, "k")?.values.contains("b") == true && !cluster[1].notes.contains(.quarantined))
        cluster.restart(1)
        #expect(cluster[1].machine.clock(of: store.group).contains(dot))
    }

    /// Seed 890014934.
    @Test func aMarkerGoesThoughAllOwnersHaveLostWhatToldOfItsEvents() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        _ = cluster.call(1, delete("k") { $0.w = .all })
        for node in 1 ... 3 {
            cluster.kill(node)
            cluster[node].engine.loseAnnotations()
        }
        try #require(cluster.copies("k") == 3)
        for node in 1 ... 3 { cluster.restart(node) }
        cluster.pass(.seconds(30))
        #expect(cluster.copies("k") == 0)
    }

    /// Seed 940005362.
    @Test func aLostMarkerThatNobodyElseHadWaitsNoMore() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        cluster.swallow { message, _, _ in message.isStore }
        try #require(cluster.call(1, delete("k") { $0.w = .one }).isStored)
        cluster.onSend = nil
        try #require(cluster.reclaim(1).waiting == 1)
        lose(at: 1, in: cluster)
        cluster.pass(.seconds(30))
        try #require(cluster.held(1, "k")?.values == ["a"])
        #expect(cluster.reclaim(1).waiting == 0)
    }

    @Test func whatTwoOwnersHaveLostIsReplacedByWhatTheThirdHas() throws {
        let cluster = try TestCluster()
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        cluster[2].engine.corrupt = [key("k").bytes]
        lose(at: 1, in: cluster)
        try #require(cluster[1].machine.lostRecords == [key("k")] && cluster[2].machine.lostRecords == [key("k")])

        #expect(try cluster.writeOff(key("k"), at: 1).isStored)
        #expect(cluster[1].notes.contains(.writtenOff(key("k"))))
        _ = cluster.call(3, get("k") { $0.r = .all })
        cluster.settle()
        for node in 1 ... 3 {
            #expect(cluster.held(node, "k")?.values == ["a"] && cluster[node].machine.lostRecords.isEmpty)
        }
    }

    /// Seed 920004069. All had told each other of the event, so that no index names it, and their clocks go on vouching for it.
    @Test func whatAllOwnersHaveWrittenOffComesBackToAllWhereItTurnsUp() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        cluster.pass(.seconds(5))
        let object = try #require(cluster.held(1, "k"))
        for node in 2 ... 3 { cluster[node].engine.corrupt = [key("k").bytes] }
        lose(at: 1, in: cluster)
        for node in 1 ... 3 { try #require(try cluster.writeOff(key("k"), at: node).isStored) }
        try #require(cluster.copies("k") == 0)

        cluster.deliver(cluster.repair("k", object, round: cluster.reclaim(1).round), from: 2, to: 1)
        cluster.pass(.seconds(5))
        for node in 1 ... 3 {
            #expect(cluster.held(node, "k")?.values == ["a"] && !cluster[node].notes.contains(.quarantined))
        }
    }

    @Test func nothingIsWrittenOffWhileAnOwnerIsAway() throws {
        let cluster = try TestCluster()
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        cluster.kill(3)
        cluster[2].engine.corrupt = [key("k").bytes]
        lose(at: 1, in: cluster)
        let refusal = try #require(try cluster.writeOff(key("k"), at: 1).failure)
        #expect(refusal.code == .insufficientReplicas && refusal.message.hasPrefix("n3 may have"))
        #expect(cluster[1].machine.lostRecords == [key("k")])
    }

    @Test func aRecordThatIsNotLostStays() throws {
        let cluster = try TestCluster(nodes: 1, replicas: 1)
        _ = cluster.call(1, put("k", "a"))
        #expect(try cluster.writeOff(key("k"), at: 1).isStored)
        #expect(cluster.call(1, get("k")).values == ["a"])
    }

    /// Seed 890015661: the others lack its event for ever, and later deletes of that identity wait for it.
    @Test func theOnlyCopyIsWrittenOffAndDeletesGoOn() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        let other = try #require(cluster.neighbours(of: "k", "o").first)
        _ = try cluster.loseWriteThatOneNodeHas("b")
        cluster[1].engine.corrupt = []
        cluster.swallow { message, _, _ in if case .offer = message { true } else { false } }
        _ = cluster.call(1, put(other, "v") { $0.w = .all })
        _ = cluster.call(1, delete(other) { $0.w = .all })
        lose(at: 1, in: cluster)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        try #require(cluster.copies(other) > 0 && cluster.call(1, get("k") { $0.r = .all }).failure != nil)

        #expect(try cluster.writeOff(key("k"), at: 1).isStored)
        cluster.restart(1)
        cluster.pass(.seconds(30))
        #expect(cluster.copies(other) == 0)
        #expect(cluster.call(1, get("k") { $0.r = .all }).object?.isEmpty == true)
        #expect(cluster.call(1, put("k", "c") { $0.w = .all }).isStored)
    }
}

// A write counts on as many owners as it needs; the others may be told a little later.

import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@Suite struct HasteTests {
    /// Who is told of writes at once, and who later.
    private final class Told {
        var atOnce: [MemberNumber] = []
        var later: [MemberNumber] = []

        init(_ cluster: TestCluster) {
            cluster.onSend = { message, _, to in
                guard case .store(let store) = message else { return true }
                if store.isPatient { self.later.append(to) } else { self.atOnce.append(to) }
                return true
            }
        }
    }

    private func cluster(_ nodes: Int, zones: Int = 1, patience: TimeSpan = .zero) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.membership.probeInterval = .seconds(60)
        return try TestCluster(nodes: nodes, replicas: nodes, zones: zones, settings: settings, patience: patience)
    }

    @Test(arguments: [
        // Without a majority a read may miss the write for as long as somebody has not got it.
        (n: 3, w: 1, later: 0), (n: 3, w: 2, later: 1), (n: 3, w: 3, later: 0), (n: 5, w: 2, later: 0),
        (n: 5, w: 3, later: 2), (n: 5, w: 4, later: 1), (n: 2, w: 2, later: 0),
    ]) func aWriteCountsOnAsManyOwnersAsItNeeds(n: Int, w: Int, later: Int) throws {
        let cluster = try cluster(n)
        let told = Told(cluster)
        #expect(cluster.call(1, put("k", "v") { $0.w = .count(w) }).isStored)
        cluster.settle()
        #expect(told.later.count == later)
        #expect(told.atOnce.count == n - 1 - later)
        for node in 1 ... n { #expect(cluster.held(node, "k")?.values == ["v"], "n\(node)") }
    }

    /// A fallback's answer must not be all that stands between a write and the next read.
    @Test func whereAnOwnerRefusesTheOthersAreToldAtOnce() throws {
        let cluster = try cluster(3)
        let told = Told(cluster)
        _ = cluster.call(1, put("k", "v"))
        let (counted, spared) = (try #require(told.atOnce.first), try #require(told.later.first))
        cluster[Int(counted.rawValue)].engine.refusal = .diskFull("told so")
        (told.atOnce, told.later) = ([], [])
        // The harness delays no message, so the spared owner could answer before the refusal comes.
        cluster[Int(spared.rawValue)].diskHangs = true
        let write = cluster.ask(1, put("k", "w"))
        cluster.settle()
        cluster[Int(spared.rawValue)].diskHangs = false
        cluster.settle()
        #expect(cluster.reply(write)?.isStored == true)
        #expect(told.atOnce == [counted, spared] && told.later == [spared])
        (told.atOnce, told.later) = ([], [])
        #expect(cluster.call(1, put("k", "x")).isStored)
        #expect(told.atOnce.count == 2 && told.later.isEmpty)
    }

    @Test func acrossZonesAllAreToldAtOnce() throws {
        let cluster = try cluster(3, zones: 3)
        let told = Told(cluster)
        #expect(cluster.call(1, put("k", "v")).isStored)
        #expect(told.later.isEmpty)
        #expect(told.atOnce.count == 2)
    }

    /// The next update acts on what the owner has that takes it: it would miss this one.
    @Test func updatesAreToldToAllAtOnce() throws {
        let cluster = try cluster(3)
        #expect(cluster.call(1, add(1)).isStored)
        cluster.settle()
        #expect(cluster.sentPatiently == [MemberNumber(1)], "only the third owner's answer may wait")
    }

    /// Else each would be woken for some of the writes, and none be spared anything.
    @Test(arguments: 1 ... 3) func aNodeCountsOnTheNextMemberWhateverTheKey(node: Int) throws {
        let cluster = try cluster(3)
        let told = Told(cluster)
        for key in 0 ..< 40 { #expect(cluster.call(node, put("k\(key)", "v")).isStored) }
        #expect(Set(told.atOnce) == [MemberNumber(UInt32(node % 3 + 1))])
    }

    @Test func aSparedOwnerHasTheUpdateAndPutsOffItsFsync() throws {
        let cluster = try cluster(3, patience: .milliseconds(20))
        cluster[2].diskHangs = true
        let request = add(1)
        let write = cluster.ask(1, request)
        cluster.pass(.milliseconds(9))
        let read = cluster.ask(3, ClientRequest(key: request.key, operation: .get))
        cluster.settle()
        #expect(cluster[3].machine.counters.stores == 1 && cluster.reply(read) != nil)
        #expect(cluster.reply(write) == nil)
        cluster.pass(.milliseconds(2))
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test(arguments: [put("k", "v"), delete("k", type: "counters")])
    func whatHasWaitedOnItsWayWaitsForNoFsync(request: ClientRequest) throws {
        let cluster = try cluster(3, patience: .milliseconds(20))
        #expect(cluster.call(1, add(1)).isStored)
        cluster.pass(.milliseconds(20))
        cluster[2].diskHangs = true
        let write = cluster.ask(1, request)
        cluster.settle()
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test func ofWritesThatComeTogetherTheSparedOwnerPutsOffItsFsync() throws {
        let cluster = try cluster(3, patience: .milliseconds(20))
        cluster[2].diskHangs = true
        let writes = cluster.ask(1, [put("a", "v"), put("b", "v")])
        cluster.pass(.milliseconds(9))
        #expect(cluster[3].machine.counters.stores == 2 && writes.allSatisfy { cluster.reply($0) == nil })
        cluster.pass(.milliseconds(2))
        #expect(writes.allSatisfy { cluster.reply($0)?.isStored == true })
    }

    @Test func thoseThatAreCountedOnAreToldFirst() throws {
        let cluster = try cluster(3)
        var arePatient: [Bool] = []
        cluster.onSend = { message, _, _ in
            if case .store(let store) = message { arePatient.append(store.isPatient) }
            return true
        }
        for key in 0 ..< 20 { #expect(cluster.call(1, put("k\(key)", "v")).isStored) }
        #expect(arePatient == (0 ..< 40).map { $0 % 2 == 1 })
    }

    @Test func anFsyncThatAnotherWriteAsksForCoversThoseThatWait() throws {
        let cluster = try cluster(3, patience: .milliseconds(20))
        cluster[2].diskHangs = true
        let write = cluster.ask(1, add(1))
        cluster.settle()
        #expect(cluster.reply(write) == nil)
        _ = cluster.ask(3, put("other", "v"))
        cluster.settle()
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test func onePauseIsNoSlownessHoweverManyWritesItHoldsUp() throws {
        let cluster = try cluster(3, patience: .milliseconds(30))
        let told = Told(cluster)
        cluster[2].diskHangs = true
        let writes = cluster.ask(1, (0 ..< 50).map { _ in add(1) })
        cluster.pass(.milliseconds(20))
        #expect(writes.allSatisfy { cluster.reply($0)?.isStored == true })
        cluster[2].diskHangs = false
        told.later = []
        #expect(cluster.call(1, put("k", "v")).isStored)
        #expect(told.later == [MemberNumber(3)])
    }

    /// Thousands of writes between two pauses do not make up for them: it is the share of the time that counts.
    @Test func whoPausesAgainAndAgainIsNotCountedOn() throws {
        let cluster = try cluster(3, patience: .milliseconds(30))
        let told = Told(cluster)
        for _ in 0 ..< 10 {
            cluster[2].diskHangs = true
            _ = cluster.call(1, add(1))
            cluster[2].diskHangs = false
            cluster.pass(.milliseconds(20))
            told.later = []
            _ = cluster.ask(1, (0 ..< 30).map { put("k\($0)", "v", type: "lww") })
            cluster.settle()
        }
        #expect(told.later.isEmpty)
    }

    /// The two that are left are both needed: nobody waits for company.
    @Test func whileAnOwnerIsAwayAllAreToldAtOnce() throws {
        let cluster = try cluster(3)
        cluster.disconnect(MemberNumber(1), MemberNumber(2))
        let told = Told(cluster)
        #expect(cluster.call(1, put("k", "v")).isStored)
        #expect(told.later.isEmpty)
        #expect(told.atOnce == [MemberNumber(3)])
    }

    @Test func whoHoldsWritesUpIsNotCountedOn() throws {
        let cluster = try cluster(3)
        let told = Told(cluster)
        _ = cluster.call(1, put("k", "v"))
        let (slow, other) = (try #require(told.atOnce.first), try #require(told.later.first))
        /// The slow one's disk never answers, and the other's after 15 ms.
        func write() {
            cluster[Int(slow.rawValue)].diskHangs = true
            cluster[Int(other.rawValue)].diskHangs = true
            let write = cluster.ask(1, put("k", "v"))
            cluster.pass(.milliseconds(15))
            #expect(cluster.reply(write) == nil)
            cluster[Int(other.rawValue)].diskHangs = false
            cluster.settle()
            #expect(cluster.reply(write)?.isStored == true)
        }
        for _ in 0 ..< 10 { write() }
        told.later = []
        write()
        #expect(told.later.isEmpty, "the other one is told at once")

        // For a while only.
        cluster[Int(slow.rawValue)].diskHangs = false
        cluster.pass(.seconds(10))
        _ = cluster.call(1, put("k", "v"))
        #expect(told.later == [other])
    }
}

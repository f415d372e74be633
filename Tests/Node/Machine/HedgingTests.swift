// A read asks as many owners as it needs, and the others where that does not do.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct HedgingTests {
    /// Whom the reads of a cluster ask, and what else becomes of the questions.
    private final class Asked {
        var members: [Int] = []
        /// Who is not reached.
        var silent: Set<Int> = []

        init(_ cluster: TestCluster) {
            cluster.onSend = { message, _, to in
                guard message.isFetch else { return true }
                self.members.append(Int(to.rawValue))
                return !self.silent.contains(Int(to.rawValue))
            }
        }
    }

    private func cluster(_ nodes: Int = 3, hedgeAfter: TimeSpan = .milliseconds(10)) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.hedgeAfter = hedgeAfter
        settings.scrubInterval = .zero
        settings.membership.probeInterval = .seconds(60)
        return try TestCluster(nodes: nodes, settings: settings)
    }

    @Test(arguments: [
        (r: 1, isOwner: true, asked: 1), (r: 2, isOwner: true, asked: 1), (r: 3, isOwner: true, asked: 2),
        (r: 1, isOwner: false, asked: 2), (r: 2, isOwner: false, asked: 2), (r: 3, isOwner: false, asked: 3),
    ]) func aReadAsksAsManyOwnersAsItNeedsAndComparesTwo(r: Int, isOwner: Bool, asked: Int) throws {
        let cluster = try cluster(5)
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let reader = isOwner ? cluster.owners("k")[0] : cluster.stranger(to: "k")
        let watch = Asked(cluster)
        #expect(cluster.call(reader, get("k") { $0.r = .count(r) }).values == ["v"])
        cluster.settle()
        #expect(watch.members.count == asked)
        #expect(cluster[reader].machine.underWay == 0)
    }

    @Test func inTurnEachOwnerIsAsked() throws {
        let cluster = try cluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let watch = Asked(cluster)
        for _ in 0 ..< 6 { _ = cluster.call(1, get("k")) }
        #expect(watch.members.count == 6)
        #expect(Set(watch.members) == [2, 3])
    }

    @Test func withoutHedgesAllOwnersAreAskedAtOnce() throws {
        let cluster = try cluster(hedgeAfter: .zero)
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let watch = Asked(cluster)
        _ = cluster.call(1, get("k"))
        #expect(watch.members.sorted() == [2, 3])
    }

    /// Nobody has the key where the read looked: INV 27 wants to know of the others too.
    @Test func whereTheKeyIsMissingAllAreAsked() throws {
        let cluster = try cluster()
        let watch = Asked(cluster)
        #expect(cluster.call(1, get("k")).object?.isEmpty == true)
        cluster.settle()
        #expect(watch.members.sorted() == [2, 3])
    }

    @Test func whereTwoDifferTheThirdIsAskedAndAllAreRepaired() throws {
        let cluster = try cluster()
        let first = cluster.call(1, put("k", "old") { $0.w = .all }).context
        // The two others miss what the first is told.
        cluster.swallow { message, _, _ in message.isStore }
        _ = cluster.ask(1, put("k", "new", context: first) { $0.w = .one })
        cluster.settle()
        let watch = Asked(cluster)
        #expect(cluster.call(1, get("k")).values == ["new"])
        cluster.settle()
        #expect(watch.members.sorted() == [2, 3])
        for node in 1 ... 3 { #expect(cluster.held(node, "k")?.values == ["new"], "n\(node)") }
    }

    @Test func aLateOwnerCostsOneShortTimeAndNotEachRead() throws {
        let cluster = try cluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let watch = Asked(cluster)
        watch.silent = [2]
        // One of two reads asks whoever is silent.
        let reads = (0 ..< 2).map { _ in cluster.ask(1, get("k") { $0.timeout = .seconds(5) }) }
        cluster.settle()
        #expect(reads.count { cluster.reply($0) == nil } == 1)
        cluster.pass(.milliseconds(100))
        #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
        #expect(cluster[1].machine.counters.hedgedReads == 1)
        // From now on it is left out.
        watch.members = []
        for _ in 0 ..< 4 { #expect(cluster.call(1, get("k")).values == ["v"]) }
        #expect(watch.members == [3, 3, 3, 3])
        // For a while only: else nobody would see that it is there again.
        watch.silent = []
        watch.members = []
        cluster.pass(.seconds(1))
        for _ in 0 ..< 4 { _ = cluster.call(1, get("k")) }
        #expect(Set(watch.members) == [2, 3])
        #expect(cluster[1].machine.counters.hedgedReads == 1)
    }

    /// Behind a slow link answers come all the time. Were it asked for that, what most reads take would grow, and with it their patience.
    @Test(arguments: [true, false]) func aLateOwnerIsLeftOutThoughItAnswers(isOwner: Bool) throws {
        let cluster = try cluster(4)
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let (reader, late) = (isOwner ? cluster.owners("k")[0] : cluster.stranger(to: "k"), cluster.owners("k")[1])
        let watch = Asked(cluster)
        watch.silent = [late]
        for _ in 0 ..< 3 { _ = cluster.ask(reader, get("k")) }
        cluster.pass(.milliseconds(100))
        watch.silent = []
        #expect(cluster.call(reader, get("k") { $0.r = .all }).values == ["v"])
        watch.members = []
        for _ in 0 ..< 6 { _ = cluster.call(reader, get("k")) }
        #expect(!watch.members.contains(late))
    }

    /// More than the budget has hedges for, with much patience and with little, and nobody to stand in.
    @Test(arguments: [true, false], [5, 30, 101, 160, 400, 5_000] as [Int64])
    func noReadFailsForAnOwnerThatItLeftOut(isOwner: Bool, milliseconds: Int64) throws {
        let cluster = try cluster(4)
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let reader = isOwner ? cluster.owners("k")[0] : cluster.stranger(to: "k")
        let watch = Asked(cluster)
        watch.silent = [cluster.owners("k")[1]]
        var read = get("k") { $0.sloppy = false }
        read.options.timeout = .milliseconds(milliseconds)
        let reads = (0 ..< 3).flatMap { _ in cluster.ask(reader, Array(repeating: read, count: 150)) }
        cluster.pass(.milliseconds(min(milliseconds, 200)))
        #expect(reads.count { cluster.reply($0)?.values == ["v"] } == reads.count)
    }

    @Test func beyondTheBudgetReadsWaitLongerBeforeTheyAskOthers() throws {
        let cluster = try cluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let watch = Asked(cluster)
        watch.silent = [2, 3]
        _ = cluster.ask(1, Array(repeating: get("k") { $0.timeout = .seconds(5) }, count: 300))
        let counts = (0 ..< 20).map { _ in
            cluster.pass(.milliseconds(10))
            return cluster[1].machine.counters.hedgedReads
        }
        #expect(Set(counts).subtracting([0]) == [100, 300])
    }

    /// It says at once that it has to look at its disk, and then nothing more.
    @Test func anOwnerWhoseDiskHangsIsLateToo() throws {
        let cluster = try cluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        cluster.settle()
        cluster[2].engine.readsAreSlow = true
        cluster[2].diskHangs = true
        let reads = (0 ..< 3).map { _ in cluster.ask(1, get("k") { $0.timeout = .seconds(5) }) }
        cluster.pass(.milliseconds(100))
        #expect(reads.allSatisfy { cluster.reply($0)?.values == ["v"] })
        #expect(cluster[1].machine.counters.hedgedReads > 0)
    }

    @Test(arguments: [true, false]) func aReadHedgesWithinItsOwnTime(isOwner: Bool) throws {
        let cluster = try cluster(4, hedgeAfter: .seconds(3))
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        let reader = isOwner ? cluster.owners("k")[0] : cluster.stranger(to: "k")
        let watch = Asked(cluster)
        watch.silent = [cluster.owners("k")[1]]
        for _ in 0 ..< 3 { _ = cluster.ask(reader, get("k") { $0.timeout = .seconds(10) }) }
        let hasty = (0 ..< 3).map { _ in cluster.ask(reader, get("k") { $0.timeout = .milliseconds(300) }) }
        cluster.pass(.milliseconds(200))
        #expect(hasty.allSatisfy { cluster.reply($0)?.values == ["v"] })
    }

    /// Between timers, whatever happens is an occasion.
    @Test func aBusyNodeHedgesInTime() throws {
        let cluster = try cluster()
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        // The next timer is far.
        let step = ReplicationSettings().hintInterval.nanoseconds
        cluster.pass(TimeSpan(nanoseconds: step - cluster.now.monotonic.nanoseconds % step + 1_000_000))
        let watch = Asked(cluster)
        watch.silent = [2, 3]
        let read = cluster.ask(1, get("k") { $0.timeout = .seconds(5) })
        cluster.pass(.milliseconds(2))
        watch.silent = []
        cluster.pass(.milliseconds(10))
        #expect(cluster.reply(read) == nil)
        _ = cluster.call(1, put("other", "v"))
        cluster.settle()
        #expect(cluster.reply(read)?.values == ["v"])
    }

    /// What a session has seen is looked for at all owners before the read fails.
    @Test func aFloorThatTheAskedDoNotMeetWidensTheRead() throws {
        let cluster = try cluster()
        let first = cluster.call(1, put("k", "old") { $0.w = .all }).context
        cluster.swallow { message, _, _ in message.isStore }
        let write = cluster.ask(3, put("k", "new", context: first) { $0.w = .one })
        cluster.settle()
        let seen = try #require(cluster.reply(write)?.context)
        cluster.onSend = nil
        for _ in 0 ..< 3 {
            #expect(cluster.call(1, get("k") { $0.floor = seen }).values == ["new"])
        }
    }
}

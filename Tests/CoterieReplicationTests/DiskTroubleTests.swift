// An owner whose disk is full or does not answer.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@Suite struct DiskTroubleTests {
    private static let backlog = 10_000
    private let large = String(repeating: "x", count: 1_000)
    private let stall = ReplicationSettings().diskStalledAfter + .seconds(1)
    private let cluster: TestCluster

    init() throws {
        var settings = ReplicationSettings()
        settings.maxDiskBacklogBytes = Self.backlog
        settings.scrubInterval = .zero
        cluster = try TestCluster(settings: settings)
    }

    private func fillDisks(of nodes: [Int]) {
        let full = StorageFailure.diskFull("no space")
        for node in nodes { cluster[node].engine.announcements = [.writableChanged(.readOnly(full))] }
        _ = cluster.call(1, put("the last", "v") { $0.w = .all })
        for node in nodes { cluster[node].engine.refusal = full }
    }

    private func trouble(of node: Int) -> DiskTrouble? {
        cluster[node].machine.status(at: cluster.now.monotonic).diskTrouble
    }

    @Test func anOwnerWithoutSpacePassesWritesOn() {
        fillDisks(of: [1])
        #expect(cluster.call(1, put("k", "v")).isStored)
        #expect(cluster.call(1, get("k")).values == ["v"])
        #expect(trouble(of: 1) == .readOnly && trouble(of: 2) == nil)
    }

    @Test(arguments: [([1], Quorum.all), ([1, 2, 3], .quorum)])
    func whereOthersWillNotDoTheDiskIsNamedAndNothingIsWritten(full: [Int], w: Quorum) {
        fillDisks(of: full)
        let failure = cluster.call(1, put("k", "v") { $0.w = w }).failure
        #expect(failure?.code == .diskFull && failure?.outcome == .notApplied)
        for node in 1 ... 3 { #expect(cluster.held(node, "k") == nil) }
    }

    @Test func whatWaitsForAHangingDiskIsBoundedAndTheRestComesLater() {
        cluster[3].diskHangs = true
        _ = cluster.call(1, put("the first", "v"))
        cluster.pass(stall)
        for number in 0 ..< 60 {
            let write = cluster.ask(number % 3 + 1, put("k\(number)", large))
            cluster.pass(.milliseconds(100))
            #expect(cluster.reply(write)?.isStored == true)
        }
        #expect(cluster[3].engine.statistics.waitingBytes < Self.backlog + 2 * large.count)
        #expect(trouble(of: 3) == .backlogged)
        #expect(cluster.call(3, get("k59")).values == [large])
        cluster[3].diskHangs = false
        cluster.pass(.seconds(20))
        #expect(trouble(of: 3) == nil)
        #expect((0 ..< 60).allSatisfy { cluster.held(3, "k\($0)")?.values == [large] })
    }

    @Test func aDiskThatGetsOnIsWaitedForHoweverMuchItIs() {
        cluster[3].diskHangs = true
        let writes = (0 ..< 30).map { cluster.ask(1, put("k\($0)", large) { $0.w = .all }) }
        cluster.pass(.seconds(1))
        cluster[3].diskHangs = false
        cluster.settle()
        #expect(writes.allSatisfy { cluster.reply($0)?.isStored == true })
    }

    @Test func whileItsReadsHangAnOwnerPassesWritesOnAndQueuesOnlySoMany() {
        let context = cluster.call(1, put("k", "old") { $0.w = .all }).context
        cluster[3].engine.readsAreSlow = true
        cluster[3].diskHangs = true
        _ = cluster.ask(3, get("k"))
        cluster.pass(stall)
        #expect(trouble(of: 3) == .stalled)
        #expect(cluster.call(3, put("k", "new", context: context)).isStored)
        for number in 0 ..< 60 { _ = cluster.ask(number % 3 + 1, get("k") { $0.r = .all }) }
        cluster.settle()
        #expect(cluster[3].disk.count < 15)
        cluster[3].diskHangs = false
        cluster.settle()
        #expect(cluster.call(3, get("k") { $0.r = .all }).values == ["new"])
    }
}

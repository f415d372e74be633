// An owner whose disk is full or does not answer.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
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

    @Test(arguments: [false, true]) func whoCannotRecordALayoutSaysSoAtOnce(hangs: Bool) throws {
        if hangs { cluster[3].diskHangs = true } else { fillDisks(of: [3]) }
        let types = cluster.layout.bucketTypes + [BucketType(name: "more", n: 3, kind: .siblings)]
        cluster.decide(try cluster.layout.changing(bucketTypes: types), at: 1)
        cluster.pass(stall * 2)
        let failure = cluster.reply(cluster.ask(3, put("k", "v")))?.failure
        #expect(failure?.code == .notInSync && failure?.outcome == .notApplied)
        #expect(failure?.message.hasPrefix("n3 cannot record layout 2") == true)
        guard hangs else { return }
        cluster[3].diskHangs = false
        cluster.settle()
        #expect(cluster.call(3, put("k", "v")).isStored)
    }

    @Test func whileItsReadsHangAnotherOwnerLists() {
        _ = cluster.call(1, put("k", "v") { $0.w = .all })
        (cluster[3].engine.readsAreSlow, cluster[3].diskHangs) = (true, true)
        _ = cluster.ask(3, get("k"))
        cluster.pass(stall)
        let (key, token) = (key("k"), ReplyToken(rawValue: 1 << 40))
        let page = ListPage(
            exchange: 0, epoch: Epoch(0), group: cluster.layout.group(for: key, n: 3),
            question: .buckets(type: key.type),
            start: ByteBuffer(), maxItems: 10)
        cluster.feed(.list(token, page), to: MemberNumber(3))
        cluster.settle()
        #expect(cluster.listed[token] == .items([ListedPage.Item(name: key.bucket)], next: nil))
    }

    @Test func aFallbackQueuesOnlySoManyReadsOfHints() throws {
        let cluster = try TestCluster(nodes: 4, settings: cluster.settings)
        let (owners, fallback) = (cluster.owners("k"), cluster.stranger(to: "k"))
        cluster.kill(owners[1])
        _ = cluster.call(owners[0], put("k", "v"))
        cluster.settle()
        (cluster[fallback].engine.readsAreSlow, cluster[fallback].diskHangs) = (true, true)
        // It has no time to wait for the owners first.
        let hasty = get("k") { $0.timeout = .milliseconds(300) }
        for node in [owners[0], fallback] {
            for _ in 0 ..< 40 { #expect(cluster.call(node, hasty).values == ["v"]) }
        }
        #expect((1 ..< 15).contains(cluster[fallback].disk.count))
    }
}

// Stored secondary indexes: what a query finds and reads, and that entries follow their objects wherever those go.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct IndexTests {
    private let ages = IndexRange("age_int", "-1000", "1000")

    /// Keys k100, k101 and so on with the ages 0, 1 and so on. Returns their entries.
    @discardableResult
    private func fill(_ cluster: TestCluster, _ count: Int, w: Quorum = .all) -> [String] {
        (0 ..< count).map { age in
            cluster.putTerms("k\(100 + age)", "age_int", ["\(age)"], w: w)
            return "\(age) k\(100 + age)"
        }
    }

    private func cluster(nodes: Int = 3, _ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster
    {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        change(&settings)
        return try TestCluster(nodes: nodes, settings: settings)
    }

    // MARK: Queries

    @Test(arguments: [nil, 1, 2, 100]) func entriesComeByTermAndKey(limit: Int?) throws {
        let cluster = try cluster(nodes: 4)
        cluster.putTerms("a", "Age_INT", ["10", "-3", "2000"])
        cluster.putTerms("b", "age_int", ["9"])
        cluster.putTerms("b", "age_int", ["10", "9"], asSibling: true)
        cluster.putTerms("c", "age_int", ["5"])
        cluster.putTerms("c", "age_int", ["256"])
        cluster.putTerms("d", "age_int", ["7"])
        cluster.putTerms("e", "aged_int", ["8"])
        #expect(cluster.call(1, delete("d") { $0.w = .all }).isStored)
        #expect(try cluster.entries(of: ages, limit: limit) == ["-3 a", "9 b", "10 a", "10 b", "256 c"])
        #expect(try cluster.entries(of: IndexRange("age_int", "010", "10"), limit: limit) == ["10 a", "10 b"])
    }

    @Test func aQueryReadsOnlyWhatItFinds() throws {
        let cluster = try cluster()
        let all = fill(cluster, 150)
        let (found, read) = try cluster.cost(of: IndexRange("age_int", "70", "79"))
        #expect(found == Array(all[70 ... 79]) && read == 10)
    }

    /// There are sixteen groups, so the small pages have fewer entries than there are groups.
    @Test(arguments: [IndexRange("age_int", "0", "999"), IndexRange("$key", "a", "z"), IndexRange("$bucket", "_", "_")])
    func pagingReadsEachRecordAboutOnce(range: IndexRange) throws {
        let cluster = try cluster()
        let keys = fill(cluster, 150).map { $0.suffix(4) }
        #expect(try cluster.page(of: range, limit: 5).entries.count == 5)
        #expect(cluster.recordsRead == 5)
        for limit in [7, 40] {
            let (found, read) = try cluster.cost(of: range, limit: limit)
            #expect(found.map { $0.suffix(4) } == keys)
            #expect(read <= 2 * keys.count, "pages of \(limit)")
        }
    }

    @Test func pagingThroughOneTermReadsEachRecordAboutOnce() throws {
        let cluster = try cluster()
        for number in 100 ..< 200 { cluster.putTerms("k\(number)", "city_bin", ["Bath"]) }
        let (found, read) = try cluster.cost(of: IndexRange("city_bin", "Bath", "Bath"), limit: 7)
        #expect(found == (100 ..< 200).map { "Bath k\($0)" })
        #expect(read <= 120)
    }

    @Test(arguments: [nil, 1, 3]) func termsThatDifferOnlyBeyondWhatIsStoredKeepTheirOrder(limit: Int?) throws {
        let (cluster, stem) = (try cluster(), String(repeating: "x\0", count: 3_000))
        let names = cluster.neighbours(of: "k", "n").sorted().prefix(5)
        for (place, name) in names.enumerated() { cluster.putTerms(name, "url_bin", ["\(stem)\(9 - place)"]) }
        let found = try cluster.entries(of: IndexRange("url_bin", stem + "6", "y"), limit: limit)
        #expect(found.map { $0.split(separator: " ")[1] } == names.prefix(4).reversed().map { $0[...] })
    }

    @Test func aKeyThatIsTooLongForEntriesIsFoundByAScan() throws {
        let (cluster, long) = (try cluster(), String(repeating: "k", count: 4_090))
        let neighbour = try #require(cluster.neighbours(of: long, "n").first)
        cluster.putTerms(neighbour, "age_int", ["1"])
        #expect(try cluster.entries(of: ages, limit: 1) == ["1 \(neighbour)"])
        cluster.putTerms(long, "age_int", ["2"])
        #expect(try cluster.entries(of: ages, limit: 1) == ["1 \(neighbour)", "2 \(long)"])
        #expect(cluster.entryRecords(1).allSatisfy { $0.key.readableBytes < 4_120 })
        cluster.putTerms(long, "age_int", [])
        #expect(try cluster.cost(of: ages).read == 1)
    }

    @Test func aPageThatBeginsAtNoPositionIsRefused() throws {
        let (cluster, bucket) = (try cluster(), key("k").prefixes.bucket)
        let page = ListPage(
            exchange: 0, epoch: Epoch(0), group: cluster.layout.groups[0], question: .terms(bucket: bucket, ages),
            start: key("k").bytes, maxItems: 1)
        let token = cluster.newToken()
        cluster.feed(.list(token, page), to: cluster[1].member)
        cluster.settle()
        #expect(cluster.listed[token] == .refused(.badRequest))
    }

    // MARK: Entries follow their objects

    /// With a low threshold, the second sibling makes the object large, and the third is a patch.
    @Test(arguments: [64, 1 << 20]) func entriesChangeInTheBatchOfTheirObject(largeBytes: Int) throws {
        let cluster = try cluster { $0.largeObjectBytes = largeBytes }
        var counts: [Int] = []
        cluster[2].engine.afterApply = { batch in
            let entries = batch.changes.count { IndexEntryKey.isGroup($0.group) }
            if entries > 0 { counts.append(entries < batch.changes.count ? entries : -entries) }
        }
        for age in 1 ... 3 {
            cluster.putTerms("k", "age_int", ["\(age)"], asSibling: true, value: String(repeating: "v", count: 200))
        }
        cluster.putTerms("k", "age_int", ["3"])
        cluster.putTerms("k", "age_int", ["3"], value: "other")
        #expect(cluster.call(1, delete("k") { $0.w = .all }).isStored)
        #expect(counts == [2, 2, 2, 4, 2])
        #expect(cluster.entryRecords(2) == [])
    }

    @Test(arguments: [false, true]) func aNodeThatWasAwayOrWipedGetsTheEntries(isWiped: Bool) throws {
        let cluster = try cluster()
        cluster.putTerms("k100", "age_int", ["999"])
        cluster.kill(3)
        fill(cluster, 20, w: .quorum)
        cluster.restart(3, wiped: isWiped)
        cluster.pass(.seconds(20))
        #expect(cluster.entryRecords(3) == cluster.entryRecords(1) && cluster.entryRecords(3).count == 40)
    }

    @Test func entriesMoveWithTheirSlot() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        for name in handover.names(among: 100) { cluster.putTerms(name, "age_int", ["1"]) }
        let records = cluster.entryRecords(handover.owner)
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.second)
        cluster.pass(.seconds(3))
        #expect(records.count > 2 && cluster.entryRecords(handover.successor) == records)
        #expect(cluster.entryRecords(handover.owner) == [])
    }

    @Test func aStoreThatHasLostUnknownRecordsHasItsEntriesWhenItServesAgain() throws {
        let cluster = try cluster()
        fill(cluster, 10)
        let records = cluster.entryRecords(2)
        cluster.lose(records.enumerated().filter { $0.offset % 3 > 0 }.map(\.element), at: 2)
        cluster[2].engine.isDoubtful = true
        cluster.restart(2)
        cluster.pass(.seconds(20))
        #expect(cluster[2].machine.isServing && cluster.entryRecords(2) == records)
    }

    // MARK: The scrub

    @Test(arguments: [false, true]) func theScrubMendsEntriesInBothDirections(readsAreSlow: Bool) throws {
        let cluster = try cluster { $0.scrubInterval = .milliseconds(100) }
        for name in ["gone", "k100"] { cluster.putTerms(name, "age_int", ["500", "501"]) }
        let stale = cluster.entryRecords(2)
        #expect(cluster.call(1, delete("gone") { $0.w = .all }).isStored)
        let all = fill(cluster, 10)
        cluster.pass(.seconds(30))
        try #require(cluster.held(2, "gone") == nil && cluster[2].machine.counters.mendedIndexEntries == 0)
        let sound = cluster.entryRecords(2)
        try cluster[2].engine.apply(Batch(stale.enumerated().filter { $0.offset % 4 > 0 }.map(\.element)))
        cluster.lose(sound.dropFirst().enumerated().filter { $0.offset % 3 > 0 }.map(\.element), at: 2)
        cluster[2].engine.corrupt = [sound[0].key]
        cluster[2].engine.readsAreSlow = readsAreSlow
        cluster.pass(.seconds(10))
        #expect(cluster.entryRecords(2) == sound && cluster[2].engine.corrupt.isEmpty)
        #expect(try cluster.entries(of: ages, at: 2) == all)
    }

    // MARK: Data of an earlier release

    @Test(arguments: [false, true]) func earlierDataIsIndexedWithinTheBudgetAndAcrossRestarts(readsAreSlow: Bool) throws
    {
        let cluster = try cluster { $0.background.operationsPerSecond = 10 }
        var all = fill(cluster, 60)
        for node in 1 ... 3 { try cluster.restartOnEarlierStore(node) }
        cluster[1].engine.readsAreSlow = readsAreSlow
        cluster.pass(.seconds(3))
        let early = cluster[1].machine.counters.indexedKeys
        #expect((1 ... 40).contains(early))
        #expect(cluster.status(1).waiting.contains { $0.what == "secondary indexes" })
        cluster.putTerms("k159", "age_int", ["-1"])
        all = ["-1 k159"] + all.dropLast()
        #expect(try cluster.entries(of: ages, limit: 7) == all)
        let before = cluster[1].machine.counters.indexedKeys
        cluster.restart(1)
        cluster.pass(.seconds(30))
        #expect(before + cluster[1].machine.counters.indexedKeys == 60)
        let (found, read) = try cluster.cost(of: IndexRange("age_int", "0", "9"))
        #expect(found == Array(all[1 ... 10]) && read == 10)
        cluster.restart(1)
        cluster.pass(.seconds(3))
        #expect(cluster[1].machine.counters.indexedKeys == 0 && cluster.entryRecords(1).count == 120)
    }

    /// Node 1 has no room for entries, so it goes on scanning.
    @Test func ownersWithAndWithoutEntriesContinueEachOthersPages() throws {
        let cluster = try cluster()
        let names = cluster.neighbours(of: "k", "n", among: 200).sorted()
        for (place, name) in names.enumerated() { cluster.putTerms(name, "age_int", ["\(-place)"]) }
        cluster[1].engine.room = 0
        try cluster.restartOnEarlierStore(1)
        cluster.pass(.seconds(10))
        try #require(cluster.entryRecords(1) == [])
        var page = ListPage(
            exchange: 0, epoch: Epoch(0), group: cluster.layout.group(for: key("k"), n: 3),
            question: .terms(bucket: key("k").prefixes.bucket, ages), maxItems: 2)
        var found: [String] = []
        for turn in 0 ..< names.count {
            let token = cluster.newToken()
            cluster.feed(.list(token, page), to: cluster[2 - turn % 2].member)
            cluster.settle()
            guard case .items(let items, let next) = cluster.listed[token] else { break }
            found += items.map { String(buffer: $0.name) }
            guard let next else { break }
            page.start = next
        }
        #expect(found == names.suffix(2).reversed() + names.dropLast(2))
    }

    @Test func anOwnerThatCouldNotIndexALostRecordLeavesTheQueryToOthers() throws {
        let cluster = try cluster()
        let all = fill(cluster, 5)
        cluster.swallow { message, _, _ in message.kind == .fetch || message.kind == .fetchBatch }
        cluster[1].engine.corrupt = [key("k102").bytes]
        try cluster.restartOnEarlierStore(1)
        cluster.pass(.seconds(10))
        try #require(cluster[1].machine.counters.indexedKeys == 5 && !cluster[1].engine.corrupt.isEmpty)
        #expect(try cluster.entries(of: ages) == all)
    }
}

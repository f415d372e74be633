// Pages of many groups: each owner is asked once, and the answer is that of one owner with all groups.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct WidePageTests {
    private let bucket = key("k").prefixes.bucket
    private let ages = IndexRange("age_int", "0", "999")
    private let entries = (0 ..< 40).map { "\($0) k\(100 + $0)" }

    /// Five nodes that do not lag any more.
    private func cluster() throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        let cluster = try TestCluster(nodes: 5, settings: settings)
        for age in entries.indices { cluster.putTerms("k\(100 + age)", "age_int", ["\(age)"]) }
        cluster.pass(settings.exchangeInterval * 5)
        return cluster
    }

    /// The members that are sent pages meanwhile.
    private func asked(in cluster: TestCluster, during body: () throws -> Void) rethrows -> [Int] {
        var asked: [Int] = []
        cluster.swallow { message, _, to in
            if message.kind == .listPage { asked.append(to) }
            return false
        }
        try body()
        return asked
    }

    @Test(arguments: [1, 10, nil]) func aSmallQueryAsksFewOwnersOnce(limit: Int?) throws {
        let cluster = try cluster()
        let asked = try asked(in: cluster) {
            let found = try cluster.page(of: ages, limit: limit).entries
            #expect(found == Array(entries.prefix(limit ?? .max)))
        }
        #expect(1 ... 2 ~= asked.count && Set(asked).count == asked.count)
    }

    @Test(arguments: [1, 7], [IndexRange("age_int", "0", "999"), IndexRange("$key", "a", "z")])
    func pagesOfSeveralOwnersMissNothing(limit: Int, range: IndexRange) throws {
        let cluster = try cluster()
        cluster[2].engine.readsAreSlow = true
        #expect(try cluster.entries(of: range, limit: limit).map { $0.suffix(4) } == entries.map { $0.suffix(4) })
    }

    @Test(arguments: [false, true]) func aSmallListingTakesFewPages(ofBuckets: Bool) throws {
        let cluster = try cluster()
        let type = try #require(cluster.layout.bucketType(named: "default"))
        var progress = ListingProgress(
            ofBuckets ? .buckets(type: key("k").type) : .keys(bucket: bucket), of: type, in: cluster.layout)
        var (names, pages) = ([String](), 0)
        while let page = progress.next {
            names += try progress.take(try cluster.list(page, at: 1)).map { String(buffer: $0.name) }
            pages += 1
        }
        let expected = ofBuckets ? [String(buffer: key("k").bucket)] : entries.map { String($0.suffix(4)) }
        #expect(names.sorted() == expected && pages <= 3)
    }

    @Test func theGroupsOfAnOwnerThatLagsGoToOthers() throws {
        let cluster = try cluster()
        cluster.restart(2)
        cluster.settle()
        var found: [String] = []
        let asked = try asked(in: cluster) { found = try cluster.entries(of: ages) }
        #expect(found == entries && cluster[2].machine.counters.listedRecords == 0 && asked.count <= 4)
    }

    @Test func theGroupsOfAnOwnerThatIsLostGoToOthers() throws {
        let cluster = try cluster()
        let (token, page) = (
            cluster.newToken(),
            ListPage(.keys(bucket: bucket), in: 0 ..< cluster.layout.partitionCount, n: 3, maxItems: 99)
        )
        cluster.swallow { message, from, _ in message.kind == .listedPage && from == 2 }
        cluster.feed(.list(token, page), to: cluster[1].member)
        cluster.settle()
        #expect(cluster.listed[token] == nil)
        cluster.kill(2)
        cluster.settle()
        let items = entries.map { ListedPage.Item(name: ByteBuffer(string: String($0.suffix(4)))) }
        #expect(cluster.listed[token] == .items(items, next: nil))
    }

    @Test func whereAllOwnersLagEachGroupIsAskedAlone() throws {
        let cluster = try cluster()
        for node in 1 ... 5 { cluster.restart(node) }
        cluster.settle()
        #expect(try cluster.list(ListPage(.keys(bucket: bucket), in: 0 ..< 2, n: 3, maxItems: 9), at: 1) == .tooWide)
        #expect(try cluster.entries(of: ages, limit: 7) == entries)
    }
}

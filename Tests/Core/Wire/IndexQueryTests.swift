// Pages of an index, as they are merged from all groups.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

/// The entries of 256 groups, and how many of them were asked for.
private struct Groups {
    let bucket = ObjectKey(type: "default", bucket: "b", key: "k").prefixes.bucket
    let range = IndexRange(
        index: ByteBuffer(string: "a_int"), least: ByteBuffer(string: "-9999"), greatest: ByteBuffer(string: "9999"))
    let layout: Layout
    /// In order.
    let all: [ListedPage.Item]
    private var entries = [[(stored: ByteBuffer, item: ListedPage.Item)]](repeating: [], count: 256)
    var read = 0
    var questions = 0
    /// A page of more groups is too wide.
    var widest = 1

    init(count: Int, in used: Int = 256) throws {
        let endpoint = Endpoint(host: "127.0.0.1", port: 1)
        let member = Member(
            number: MemberNumber(1), name: "n1", zone: "z", peer: endpoint, http: Endpoint(host: "127.0.0.1", port: 2))
        layout = try Layout(
            first: ClusterDefinition(name: "test", partitions: 256, replicas: 1, members: [member], bucketTypes: nil))
        all = (0 ..< count).map {
            ListedPage.Item(name: ByteBuffer(string: "k\(10_000 + $0)"), term: ByteBuffer(string: "\($0 / 3 - 70)"))
        }
        var random = SeededGenerator(seed: 1)
        for item in all { entries[random.below(used)].append((range.order.stored(item.term!), item)) }
    }

    mutating func page(of size: Int?, after: String?) throws -> (items: [ListedPage.Item], continuation: String?) {
        let type = try #require(layout.bucketType(named: "default"))
        var query = try #require(
            IndexQuery(range, in: bucket, of: type, in: layout, maxResults: size, continuation: after))
        while let page = query.next {
            guard page.groups.count <= widest else {
                try query.take(.tooWide)
                continue
            }
            let start = try #require(IndexPosition(decoding: page.start, in: bucket))
            let left = page.groups.flatMap { entries[Int($0.partition.rawValue)] }
                .sorted { $0.item.name.isOrderedBefore($1.item.name) }
                .drop { !start.admits(term: $0.stored, key: $0.item.name) }
            let items = left.prefix(Int(page.maxItems)).map(\.item)
            let next = left.dropFirst(items.count).first.map { IndexPosition(term: $0.stored, key: $0.item.name) }
            (read, questions) = (read + items.count, questions + 1)
            try query.take(.items(items, next: next?.encoded(in: bucket)))
        }
        return query.result()
    }
}

@Suite struct IndexQueryTests {
    /// A client may ask for any number.
    @Test(arguments: [1, 3, .max]) func aPageHasAtMostWhatWasAskedFor(count: Int) throws {
        var groups = try Groups(count: 5)
        #expect(try groups.page(of: count, after: nil).items.count == min(5, count))
    }

    @Test(arguments: [7, 100, nil], [1, 256]) func pagesHaveAllEntriesInOrderWhereverTheyLie(size: Int?, used: Int)
        throws
    {
        var groups = try Groups(count: 300, in: used)
        var (found, continuation): ([ListedPage.Item], String?) = ([], nil)
        repeat {
            let page = try groups.page(of: size, after: continuation)
            (found, continuation) = (found + page.items, page.continuation)
        } while continuation != nil && found.count <= groups.all.count
        #expect(found == groups.all)
    }

    @Test(arguments: [(10, 10), (100, 110), (1_000, 1_600)]) func aPageTakesAboutItsOwnSizeFromAllGroups(
        size: Int, most: Int
    ) throws {
        var groups = try Groups(count: 10_000)
        #expect(try groups.page(of: size, after: nil).items == Array(groups.all.prefix(size)))
        #expect(groups.read <= most && groups.questions <= 256 + min(size, 256))
    }

    @Test(arguments: [(256, 1), (16, 16 + 10)]) func aPageAsksForAsManyGroupsAsItMay(widest: Int, most: Int) throws {
        var groups = try Groups(count: 300)
        groups.widest = widest
        #expect(try groups.page(of: 10, after: nil).items == Array(groups.all.prefix(10)))
        #expect(groups.read == 10 && groups.questions <= most)
    }

    /// Stored entries hold these bytes.
    @Test func sortKeysNeverChange() {
        func bytes(_ term: String, _ order: TermOrder) -> [UInt8] {
            Array(order.stored(ByteBuffer(string: term)).readableBytesView)
        }
        #expect(bytes("-1", .numbers) == [1, 0x7f] + Array(repeating: 0xff, count: 7))
        #expect(bytes("0258", .numbers) == [1, 0x80, 0, 0, 0, 0, 0, 1, 2])
        #expect(bytes("a", .numbers) == [2, 0x61] && bytes("a", .bytes) == [0x61])
        #expect(bytes(String(repeating: "a", count: 300), .bytes).count == 256)
    }

    /// The owner's position names an entry that the asker may not be allowed to see.
    @Test(arguments: [false, true]) func thePositionBehindAnItemTellsOfNoOther(isScanned: Bool) throws {
        let groups = try Groups(count: 1)
        let (bucket, secret, item) = (groups.bucket, ByteBuffer(string: "secret"), groups.all[0])
        let page = ListPage(
            exchange: 0, epoch: Epoch(0), group: Group(partition: PartitionIndex(0), n: 1),
            question: .terms(bucket: bucket, groups.range), maxItems: 1)
        let next = IndexPosition(term: secret, key: secret, scanned: isScanned ? secret : nil).encoded(in: bucket)
        let behind =
            isScanned
            ? IndexPosition(scanned: item.name.next)
            : IndexPosition(term: groups.range.order.stored(item.term!), key: item.name.next)
        #expect(page.start(behind: item, before: next) == behind.encoded(in: bucket))
    }
}

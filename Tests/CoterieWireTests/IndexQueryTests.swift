// Pages of an index, as clients ask for them.

import CoteriePrimitives
import CoterieWire
import NIOCore
import Testing

@Suite struct IndexQueryTests {
    /// A client may ask for any number.
    @Test(arguments: [1, 3, .max]) func aPageHasAtMostWhatWasAskedFor(count: Int) throws {
        let term = ByteBuffer(string: "t")
        let range = IndexRange(index: ByteBuffer(string: "a_bin"), least: term, greatest: term)
        var query = try #require(IndexQuery(range, maxResults: count))
        query.add((0 ..< 5).map { ListedPage.Item(name: ByteBuffer(string: "k\($0)"), term: term) })
        #expect(query.result().items.count == min(5, count))
    }

    @Test(arguments: [7, 100, nil]) func pagesHaveAllEntriesInOrderHoweverTheyCome(size: Int?) throws {
        let range = IndexRange(
            index: ByteBuffer(string: "a_int"), least: ByteBuffer(string: "-99"), greatest: ByteBuffer(string: "99"))
        let all = (100 ..< 400).map {
            ListedPage.Item(name: ByteBuffer(string: "k\($0)"), term: ByteBuffer(string: "\($0 / 3 - 70)"))
        }
        var random = SeededGenerator(seed: 1)
        var (found, continuation): ([ListedPage.Item], String?) = ([], nil)
        repeat {
            var query = try #require(IndexQuery(range, maxResults: size, continuation: continuation))
            #expect(query.rest.least == found.last?.term ?? range.least)
            var left = all.filter { query.rest.contains($0.term!) }.shuffled(using: &random)[...]
            while !left.isEmpty {
                let count = random.below(30)
                query.add(Array(left.prefix(count)))
                left = left.dropFirst(count)
            }
            let page = query.result()
            (found, continuation) = (found + page.items, page.continuation)
        } while continuation != nil && found.count <= all.count
        #expect(found == all)
    }
}

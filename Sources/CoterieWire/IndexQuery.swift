// The result of a question to an index: in order, each entry once, page by page.
//
// Every partition is asked, and what they have is put in order here. Where only a page is wanted, no run is longer than that.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What was found of an index so far.
public struct IndexQuery: Sendable {
    public let range: IndexRange
    /// So many entries make a page; nil: all.
    public let maxResults: Int?
    /// The entry behind which the page begins.
    private let after: Entry?
    /// Each in order, and less than half as long as the one before: so no long sort is left for the end, on an event loop.
    private var runs: [[Entry]] = []

    /// - Parameter continuation: what the page before said; nil where the text is none.
    public init?(_ range: IndexRange, maxResults: Int? = nil, continuation: String? = nil) {
        self.range = range
        self.maxResults = maxResults
        guard let continuation else {
            after = nil
            return
        }
        guard var bytes = try? Base64URL.decode(continuation),
            let term = bytes.readLengthPrefixedSlice(as: UInt32.self), bytes.readableBytes > 0
        else { return nil }
        after = Entry(term: range.term(term), key: bytes)
    }

    /// What owners are asked for: the range, without the terms of earlier pages.
    public var rest: IndexRange {
        guard let after, range.term(range.least) < after.term else { return range }
        return IndexRange(index: range.index, least: after.term.bytes, greatest: range.greatest)
    }

    /// Amortised O(log of all) for each item, also where a copy of the query is kept.
    public mutating func add(_ items: [ListedPage.Item]) {
        var run = items.map { Entry(term: range.term($0.term ?? ByteBuffer()), key: $0.name) }
        if let after { run.removeAll { $0 <= after } }
        guard !run.isEmpty else { return }
        run.sort()
        while let count = runs.last?.count, count <= 2 * run.count { run = merged(runs.removeLast(), run) }
        runs.append(run)
    }

    /// The page, and what leads to the next one. O(entries).
    public func result() -> (items: [ListedPage.Item], continuation: String?) {
        let found = runs.reversed().reduce([], merged)
        let items = found.map { ListedPage.Item(name: $0.key, term: $0.term.bytes) }
        // A page that is just full is told to have a next one, as in Riak: it may be empty.
        guard found.count == maxResults, let last = found.last else { return (items, nil) }
        var continuation = ByteBuffer()
        continuation.writeInteger(UInt32(last.term.bytes.readableBytes))
        continuation.writeImmutableBuffer(last.term.bytes)
        continuation.writeImmutableBuffer(last.key)
        return (items, Base64URL.encode(continuation))
    }

    /// The standard library's sort finds the two runs, and only merges them.
    private func merged(_ a: [Entry], _ b: [Entry]) -> [Entry] {
        var all = a + b
        all.sort()
        if let maxResults, all.count > maxResults { all.removeSubrange(maxResults...) }
        return all
    }

    private struct Entry: Comparable {
        let term: IndexRange.Term
        let key: ByteBuffer

        static func < (a: Self, b: Self) -> Bool { a.term == b.term ? a.key.isOrderedBefore(b.key) : a.term < b.term }
    }
}

// One page of an index, merged from all groups: in order, each entry once.
//
// All groups are asked for as one, by a wide page. If that is too wide, because owners lag or a group has to be scanned, the query
// merges ranges of groups itself. Each range is first asked for its likely share of the page, which may be no item at all. Its answer
// also tells where its next entry lies, and that costs no read. The range whose next entry is the lowest is then asked again, until the
// page's entries all lie before that one. So a page reads about as many records as it has entries, however large the bucket.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

/// The way of one index query through the groups of a bucket type.
public struct IndexQuery: Sendable {
    /// A range of groups that has more.
    private struct Rest {
        let partitions: Range<Int>
        let start: ByteBuffer
        /// None of its remaining entries lies before this one.
        let least: Entry
        /// Its next items come in no order of terms, so a few of them settle nothing.
        var isUnordered = false
        /// How many items it has given.
        var given = 0
    }

    private struct Entry: Comparable {
        let sortKey: ByteBuffer
        let key: ByteBuffer
        var term: ByteBuffer?

        static func == (a: Self, b: Self) -> Bool { a.sortKey == b.sortKey && a.key == b.key }

        static func < (a: Self, b: Self) -> Bool {
            a.sortKey == b.sortKey ? a.key.isOrderedBefore(b.key) : a.sortKey.isOrderedBefore(b.sortKey)
        }
    }

    public let range: IndexRange
    private let bucket: ByteBuffer
    /// So many entries make a page; nil: all.
    private let maxResults: Int?
    private let n: UInt8
    private let partitions: Int
    /// The entry behind which the page begins.
    private var after: Entry?
    /// Ranges of groups that were not asked yet, the next one last.
    private var unasked: [(partitions: Range<Int>, start: ByteBuffer)] = []
    private var hasBegun = false
    /// Descending by `least`.
    private var rests: [Rest] = []
    /// Each in order, and less than half as long as the one before: so no long sort is left for the end, on an event loop.
    private var runs: [[Entry]] = []

    /// Nil if `continuation` is not what an earlier page has said.
    /// - Parameter bucket: an `ObjectKey.bucketPrefix`.
    public init?(
        _ range: IndexRange, in bucket: ByteBuffer, of type: BucketType, in layout: Layout, maxResults: Int? = nil,
        continuation: String? = nil
    ) {
        (self.range, self.bucket, self.maxResults) = (range, bucket, maxResults)
        (n, partitions) = (UInt8(type.n), layout.partitionCount)
        if let continuation {
            guard var bytes = try? Base64URL.decode(continuation),
                let term = bytes.readLengthPrefixedSlice(as: UInt32.self), bytes.readableBytes > 0
            else { return nil }
            after = entry(term, bytes)
        }
        unasked = [(0 ..< partitions, firstStart)]
    }

    // MARK: Asking

    /// What to ask an owner for; nil: the result is complete.
    public var next: ListPage? {
        if let (some, start) = unasked.last {
            // Half as much again as the mean spares most ranges a second question.
            let share = maxResults.map { min($0, 3 * min($0, 1 << 32) * some.count / (2 * partitions)) }
            return page(of: some, from: start, items: share)
        }
        guard let rest = rests.last else { return nil }
        guard let maxResults else { return page(of: rest.partitions, from: rest.start, items: nil) }
        let missing = maxResults - runs.reduce(0) { sum, run in sum + Self.countLeading(run) { $0 < rest.least } }
        guard missing > 0 else { return nil }
        // A range that has given much is likely to have the next entries too.
        let share = min(missing, max(1, missing / rests.count, rest.given / 2))
        return page(of: rest.partitions, from: rest.start, items: rest.isUnordered ? nil : share)
    }

    private func page(of partitions: Range<Int>, from start: ByteBuffer, items: Int?) -> ListPage {
        var page = ListPage(
            .terms(bucket: bucket, range), in: partitions, n: n, start: start,
            maxItems: min(UInt32(clamping: items ?? .max), ListingProgress.itemsPerPage))
        page.isContinued = hasBegun
        return page
    }

    private var firstStart: ByteBuffer {
        guard let after else { return ByteBuffer() }
        guard range.isStored else { return ObjectKey(in: bucket, key: after.key.next).bytes }
        let term = range.order.stored(after.term ?? ByteBuffer())
        return IndexPosition(term: term, key: Self.isCut(term) ? ByteBuffer() : after.key.next).encoded(in: bucket)
    }

    /// Entries whose terms are stored in part are ordered by their keys, so any of them may come next.
    private static func isCut(_ stored: ByteBuffer) -> Bool { stored.readableBytes >= TermOrder.storedBytes }

    // MARK: Taking answers

    /// Takes the answer to `next`. Amortised O(log of all) for each item.
    public mutating func take(_ status: ListedPage.Status) throws(Failure) {
        let before = unasked.isEmpty ? rests.popLast() : nil
        guard let (asked, from) = before.map({ ($0.partitions, $0.start) }) ?? unasked.popLast() else { return }
        hasBegun = true
        if status == .tooWide, asked.count > 1 { return unasked += asked.narrowed.map { ($0, from) } }
        let (items, start) = try status.items(of: asked.lowerBound)
        add(items)
        guard let start else { return }
        guard var rest = rest(of: asked, from: start.detached) else {
            throw Failure(
                .internalError, "the owner of partition \(asked.lowerBound) has named no position in the index")
        }
        rest.given = (before?.given ?? 0) + items.count
        rests.insert(rest, at: Self.countLeading(rests) { rest.least < $0.least })
    }

    private func rest(of partitions: Range<Int>, from start: ByteBuffer) -> Rest? {
        guard range.isStored else {
            guard let key = ObjectKey(encoded: start)?.key else { return nil }
            return Rest(
                partitions: partitions, start: start,
                least: entry(range.index == IndexRange.keys ? key : range.least, key))
        }
        guard let position = IndexPosition(decoding: start, in: bucket) else { return nil }
        let isCut = Self.isCut(position.term)
        return Rest(
            partitions: partitions, start: start,
            least: Entry(sortKey: position.term, key: isCut ? ByteBuffer() : position.key),
            isUnordered: isCut || position.scanned != nil)
    }

    private func entry(_ term: ByteBuffer, _ key: ByteBuffer) -> Entry {
        Entry(sortKey: range.order.sortKey(of: term), key: key, term: term)
    }

    private mutating func add(_ items: [ListedPage.Item]) {
        var run = items.map { entry($0.term ?? ByteBuffer(), $0.name) }
        if let after { run.removeAll { $0 <= after } }
        guard !run.isEmpty else { return }
        run.sort()
        while let count = runs.last?.count, count <= 2 * run.count { run = merged(runs.removeLast(), run) }
        runs.append(run)
    }

    /// The page, and what leads to the next one. O(entries).
    public func result() -> (items: [ListedPage.Item], continuation: String?) {
        let found = runs.reversed().reduce([], merged)
        let items = found.map { ListedPage.Item(name: $0.key, term: $0.term) }
        // A page that is just full is told to have a next one, as in Riak: it may be empty.
        guard found.count == maxResults, let last = found.last, let term = last.term else { return (items, nil) }
        var continuation = ByteBuffer()
        continuation.writeInteger(UInt32(term.readableBytes))
        continuation.writeImmutableBuffer(term)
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

    /// How many elements come first that satisfy the condition, by binary search.
    private static func countLeading<Element>(_ sorted: [Element], where holds: (Element) -> Bool) -> Int {
        var (low, high) = (0, sorted.count)
        while low < high {
            let middle = (low + high) / 2
            if holds(sorted[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

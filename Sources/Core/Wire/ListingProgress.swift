// A whole listing, partition by partition: what a listener asks for next, and what it has.
//
// Where partitions have few items, one wide page covers many of them. It counts only if it has all their items, so a position always
// lies within one partition.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// The way through all groups of a bucket type.
public struct ListingProgress: Sendable {
    public let question: ListingQuestion
    /// What the listed names begin with.
    private let prefix: ByteBuffer
    private let n: UInt8
    /// The partitions that are left; the first one may be listed in part.
    public private(set) var partitions: Range<Int>
    /// Where the next page begins within the first of them; nil: at its beginning.
    public private(set) var position: ByteBuffer?
    /// About how many items the next page may have. It must not change between `next` and `take`.
    public var pageSize = Self.itemsPerPage
    /// How many partitions were finished, and how many items came.
    private var seen = (partitions: 0, items: 0)
    /// The most partitions of a page. It falls with each wide page that was in vain.
    private var widest = Int.max
    private var hasBegun = false
    /// Names of buckets that were listed: each partition has some of most.
    private var buckets: Set<ByteBuffer> = []

    /// Items of a page: enough that a question costs little beside them.
    static let itemsPerPage: UInt32 = 1_000

    /// - Parameters:
    ///   - prefix: only names that begin so are listed. Of keys, the owners read no others.
    ///   - partitions: nil: all.
    ///   - position: where to begin within the first of them.
    public init(
        _ question: ListingQuestion, prefix: ByteBuffer = ByteBuffer(), of type: BucketType, in layout: Layout,
        partitions: Range<Int>? = nil, at position: ByteBuffer? = nil
    ) {
        if case .keys(let bucket) = question, let range = IndexRange(keysAround: prefix) {
            self.question = .terms(bucket: bucket, range)
        } else {
            self.question = question
        }
        self.prefix = prefix
        self.partitions = partitions ?? 0 ..< layout.partitionCount
        self.position = position
        n = UInt8(type.n)
    }

    /// So many partitions are likely to fill half a page.
    private var width: Int {
        guard position == nil else { return 1 }
        let likely = seen.partitions * min(Int(pageSize), ListPage.recordsAtOnce) / (2 * (seen.items + 1))
        return max(1, min(likely, widest, partitions.count))
    }

    /// The next page; nil: everything was listed.
    public var next: ListPage? {
        guard !partitions.isEmpty else { return nil }
        var page = ListPage(
            question, in: partitions.prefix(width), n: n, start: position ?? ByteBuffer(), maxItems: pageSize)
        page.isContinued = hasBegun
        return page
    }

    /// Takes the answer to `next`; what of it is new.
    public mutating func take(_ status: ListedPage.Status) throws(Failure) -> [ListedPage.Item] {
        let width = width
        let answer = width > 1 && status == .tooWide ? nil : try status.items(of: partitions.lowerBound)
        hasBegun = true
        guard let answer, width == 1 || answer.next == nil else {
            widest = width / 8
            return []
        }
        var items = answer.items
        position = answer.next
        seen.items += items.count
        if position == nil { (partitions, seen.partitions) = (partitions.dropFirst(width), seen.partitions + width) }
        if prefix.readableBytes > 0 { items.removeAll { !$0.name.starts(with: prefix) } }
        guard case .buckets = question else { return items }
        return items.compactMap { item in
            buckets.contains(item.name)
                ? nil : ListedPage.Item(name: buckets.insert(item.name.detached).memberAfterInsert)
        }
    }
}

extension ListedPage.Status {
    /// Throws if the page is refused.
    func items(of partition: Int) throws(Failure) -> (items: [ListedPage.Item], next: ByteBuffer?) {
        guard case .items(let items, let next) = self else { throw failure(in: partition) }
        return (items, next)
    }

    /// What an answer means that is not the expected one.
    package func failure(in partition: Int) -> Failure {
        switch self {
        case .refused(let code) where code == .forbidden || code == .unauthenticated:
            Failure(code, "this listing needs a login with the role read for some of its keys")
        case .refused(.badQuorum): Failure(.badQuorum, "r of a listing must be from 1 to the bucket type's n")
        case .refused(.insufficientReplicas):
            Failure(
                .insufficientReplicas,
                "too few owners of partition \(partition) answer; the listing is not complete (r=1 needs one owner)")
        case .refused(let code):
            Failure(code, "no owner of partition \(partition) can list it now; the listing is not complete")
        case .items, .count, .tooWide:
            Failure(.internalError, "the owner of partition \(partition) has answered another question")
        }
    }
}

extension Range<Int> {
    /// The ranges to ask for instead of one that was too wide, the first one last.
    package var narrowed: [Range<Int>] {
        let width = (count + 15) / 16
        return stride(from: lowerBound, to: upperBound, by: width).reversed().map { self[$0...].prefix(width) }
    }
}

// A whole listing, group by group: what a door asks for next, and what it has.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// The way through all groups of a bucket type.
public struct ListingProgress: Sendable {
    public let question: ListingQuestion
    /// What the listed names begin with.
    private let prefix: ByteBuffer
    private let n: UInt8
    private let partitions: Int
    /// The partition that is being listed, or would be next.
    public private(set) var partition: Int
    private var start = ByteBuffer()
    private var hasBegun = false
    /// Names of buckets that were listed: each partition has some of most.
    private var buckets: Set<ByteBuffer> = []

    /// Items of a page: enough that a question costs little beside them.
    static let itemsPerPage: UInt32 = 1_000

    /// - Parameters:
    ///   - prefix: only names that begin so are listed. Of keys, the owners read no others.
    ///   - partition: where to begin; those before it are left out.
    public init(
        _ question: ListingQuestion, prefix: ByteBuffer = ByteBuffer(), of type: BucketType, in layout: Layout,
        from partition: Int = 0
    ) {
        if case .keys(let bucket) = question, let range = IndexRange(keysAround: prefix) {
            self.question = .terms(bucket: bucket, range)
        } else {
            self.question = question
        }
        self.prefix = prefix
        self.partition = partition
        n = UInt8(type.n)
        partitions = layout.partitionCount
    }

    /// Whether no partition was listed in part.
    public var isBetweenPartitions: Bool { start.readableBytes == 0 }

    /// The next page; nil: everything was listed.
    public var next: ListPage? {
        guard partition < partitions else { return nil }
        var page = ListPage(
            exchange: 0, epoch: Epoch(0), group: Group(partition: PartitionIndex(UInt16(partition)), n: n),
            question: question, start: start, maxItems: Self.itemsPerPage)
        page.isContinued = hasBegun
        return page
    }

    /// Takes the answer to `next`; what of it is new.
    public mutating func take(_ status: ListedPage.Status) throws(Failure) -> [ListedPage.Item] {
        let (listed, next) = try status.items(of: partition)
        var items = listed
        if prefix.readableBytes > 0 { items.removeAll { !$0.name.starts(with: prefix) } }
        hasBegun = true
        if next == nil { partition += 1 }
        start = next ?? ByteBuffer()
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
        switch self {
        case .refused(let code) where code == .forbidden || code == .unauthenticated:
            throw Failure(code, "this listing needs a login with the role read for some of its keys")
        case .refused(let code):
            throw Failure(code, "no owner of partition \(partition) can list it now; the listing is not complete")
        case .items(let items, let next): return (items, next)
        }
    }
}

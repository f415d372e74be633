// Which pages hold the keys of one bucket: those of all partitions, or of the only one that the bucket lies in.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore

/// The way through the keys of a bucket. Within a partition they come in ascending order.
struct KeyPages: Sendable {
    private var progress: ListingProgress
    /// For the ranges of partitions that follow the present one.
    private var later: ArraySlice<ListingProgress>
    private var hasBegun = false
    /// The way to count the same keys without listing them.
    let counting: CountPages

    /// - Parameters:
    ///   - bucket: an `ObjectKey.bucketPrefix` within Redis' bucket type.
    ///   - share: only these partitions, ascending, if the bucket is spread; nil: all.
    ///   - partition: where to begin, if the bucket is spread.
    init(
        of bucket: ByteBuffer, in layout: Layout, within share: [Range<Int>]? = nil, from partition: Int = 0,
        at position: ByteBuffer? = nil
    ) throws(RESPError) {
        guard let type = layout.bucketType(named: Database.type) else {
            throw RESPError(Failure(.unknownBucketType, ""))
        }
        let (all, isSpread) = (Self.partitions(of: bucket, in: layout), Self.isSpread(bucket, in: layout))
        let ranges = (isSpread ? share : nil) ?? [all]
        let left = isSpread ? all.dropFirst(partition) : all
        func listing(_ range: Range<Int>) -> ListingProgress {
            ListingProgress(
                .keys(bucket: bucket), of: type, in: layout, partitions: range,
                at: range.lowerBound == left.lowerBound ? position : nil)
        }
        var listings = ranges.map { $0.clamped(to: left) }.filter { !$0.isEmpty }.map(listing)[...]
        progress = listings.popFirst() ?? listing(0 ..< 0)
        later = listings
        counting = CountPages(ranges.map { CountProgress(of: bucket, in: $0, n: UInt8(type.n)) })
    }

    /// Those in which the bucket may have keys.
    static func partitions(of bucket: ByteBuffer, in layout: Layout) -> Range<Int> {
        guard !isSpread(bucket, in: layout) else { return 0 ..< layout.partitionCount }
        let only = Int(layout.partition(for: ObjectKey(in: bucket, key: ByteBuffer())).rawValue)
        return only ..< only + 1
    }

    private static func isSpread(_ bucket: ByteBuffer, in layout: Layout) -> Bool {
        layout.placement(of: ObjectKey(in: bucket, key: ByteBuffer())) != .bucket
    }

    /// The first one of the next page.
    var partition: Int { progress.partitions.lowerBound }

    /// Where the next page begins within that partition; nil: at the first key.
    var position: ByteBuffer? { progress.position }

    /// Nil: all keys were listed.
    var next: ListPage? {
        var page = progress.next
        page?.isContinued = hasBegun
        return page
    }

    /// No later page has more keys.
    mutating func limit(to keys: Int) { progress.pageSize = min(progress.pageSize, UInt32(clamping: keys)) }

    /// Takes the answer to `next`, and returns its keys' names.
    mutating func take(_ status: ListedPage.Status) throws(RESPError) -> [ByteBuffer] {
        let names: [ByteBuffer]
        do throws(Failure) { names = try progress.take(status).map(\.name) } catch { throw RESPError(error) }
        hasBegun = true
        if progress.partitions.isEmpty, var following = later.popFirst() {
            following.pageSize = progress.pageSize
            progress = following
        }
        return names
    }
}

/// The count of a bucket's keys in several ranges of partitions.
struct CountPages: Sendable {
    private var ranges: [CountProgress]
    private var place = 0

    fileprivate init(_ ranges: [CountProgress]) { self.ranges = ranges }

    var count: Int { ranges.reduce(0) { $0 + $1.count } }

    /// Nil: the count is complete.
    var next: ListPage? {
        var page = place < ranges.count ? ranges[place].next : nil
        if place > 0 { page?.isContinued = true }
        return page
    }

    /// Takes the answer to `next`.
    mutating func take(_ status: ListedPage.Status) throws(Failure) {
        try ranges[place].take(status)
        if ranges[place].next == nil { place += 1 }
    }
}

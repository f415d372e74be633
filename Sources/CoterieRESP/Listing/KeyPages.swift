// Which pages hold the keys of one bucket: those of all partitions, or of the only one that the bucket lies in.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore

/// The way through the keys of a bucket. Within a partition they come in ascending order.
struct KeyPages: Sendable {
    private var progress: ListingProgress
    /// The way to count the same keys without listing them.
    let counting: CountProgress

    /// - Parameters:
    ///   - bucket: an `ObjectKey.bucketPrefix` within Redis' bucket type.
    ///   - partition: where to begin, if the bucket is spread.
    init(of bucket: ByteBuffer, in layout: Layout, from partition: Int = 0, at position: ByteBuffer? = nil)
        throws(RESPError)
    {
        guard let type = layout.bucketType(named: Database.type) else {
            throw RESPError(Failure(.unknownBucketType, ""))
        }
        let anyKey = ObjectKey(in: bucket, key: ByteBuffer())
        let only = layout.placement(of: anyKey) == .bucket ? Int(layout.partition(for: anyKey).rawValue) : nil
        let all = only.map { $0 ..< $0 + 1 } ?? 0 ..< layout.partitionCount
        let left = only == nil ? all.dropFirst(partition) : all
        progress = ListingProgress(.keys(bucket: bucket), of: type, in: layout, partitions: left, at: position)
        counting = CountProgress(of: bucket, in: all, n: UInt8(type.n))
    }

    /// The first one of the next page.
    var partition: Int { progress.partitions.lowerBound }

    /// Where the next page begins within that partition; nil: at the first key.
    var position: ByteBuffer? { progress.position }

    /// Nil: all keys were listed.
    var next: ListPage? { progress.next }

    /// No later page has more keys.
    mutating func limit(to keys: Int) { progress.pageSize = min(progress.pageSize, UInt32(clamping: keys)) }

    /// Takes the answer to `next`, and returns its keys' names.
    mutating func take(_ status: ListedPage.Status) throws(RESPError) -> [ByteBuffer] {
        do throws(Failure) { return try progress.take(status).map(\.name) } catch { throw RESPError(error) }
    }
}

// Which pages hold the keys of one bucket: those of all partitions, or of the only one that the bucket lies in.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore

/// The way through the keys of a bucket. Within a partition they come in ascending order.
struct KeyPages: Sendable {
    private var progress: ListingProgress
    private let end: Int
    /// Where the next page begins within its partition; nil: at the first key.
    private(set) var position: ByteBuffer?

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
        progress = ListingProgress(.keys(bucket: bucket), of: type, in: layout, from: only ?? partition)
        (end, self.position) = (only.map { $0 + 1 } ?? layout.partitionCount, position)
    }

    /// That of the next page.
    var partition: Int { progress.partition }

    /// Nil: all keys were listed.
    var next: ListPage? {
        guard partition < end, var page = progress.next else { return nil }
        page.start = position ?? ByteBuffer()
        return page
    }

    /// Takes the answer to `next`, and returns its keys' names.
    mutating func take(_ status: ListedPage.Status) throws(RESPError) -> [ByteBuffer] {
        if case .items(_, let next) = status { position = next }
        do throws(Failure) { return try progress.take(status).map(\.name) } catch { throw RESPError(error) }
    }
}

// Operators' overrides of bucket and bucket type properties. The last writer wins, by hybrid time. Overrides spread to all members, and are
// kept in one metadata record. `n` and `type` belong to the layout, and never change here.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// All overrides that this node knows.
package struct PropertiesTable {
    private var byBucket: [ByteBuffer: PropertiesUpdate] = [:]
    /// A second index of the overrides of whole types, by `typePrefix`. Every key contains that prefix, but not that of the empty bucket.
    private var byType: [ByteBuffer: BucketProperties] = [:]

    /// How often the length of some feed has changed. While it is 0, no bucket has a feed.
    package private(set) var feedChanges = 0

    init() {}

    /// Restores the metadata record. Unreadable entries are skipped, and the peers send them again.
    init(restoring record: ByteBuffer?) {
        guard let record else { return }
        var decoder = FrameDecoder(maxFrameBytes: max(record.readableBytes, Frame.headerBytes))
        decoder.append(record)
        while let frame = try? decoder.next() {
            if case .properties(let update)? = try? Message.decode(kind: frame.kind, body: frame.body) {
                keep(update)
            }
        }
    }

    /// The metadata record: one frame for each override.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.properties(update).encode(into: &out) }
        return out
    }

    package var isEmpty: Bool { byBucket.isEmpty }

    /// All overrides, in order of their buckets.
    package var updates: [PropertiesUpdate] { byBucket.values.sorted { $0.bucket.isOrderedBefore($1.bucket) } }

    package subscript(bucket: ByteBuffer) -> PropertiesUpdate? { byBucket[bucket] }

    /// Takes an update if it is newer than the known one, and returns whether it was.
    mutating func take(_ update: PropertiesUpdate) -> Bool {
        if let known = byBucket[update.bucket],
            (known.time, known.author.rawValue) >= (update.time, update.author.rawValue)
        {
            return false
        }
        var update = update
        update.bucket = update.bucket.detached
        keep(update)
        return true
    }

    private mutating func keep(_ update: PropertiesUpdate) {
        if update.properties.feed?.rounds ?? 0 != feed(of: update.bucket)?.rounds ?? 0 { feedChanges += 1 }
        byBucket[update.bucket] = update
        // A prefix from a peer may be malformed.
        let first = ObjectKey(encoded: ObjectKey(in: update.bucket, key: ByteBuffer()).bytes)
        if let first, first.bucket.readableBytes == 0 { byType[first.prefixes.type] = update.properties }
    }

    /// A key's properties: those of its type, then the type's overrides, then the bucket's overrides.
    package func effective(for key: ObjectKey, of type: BucketType) -> BucketProperties {
        if byBucket.isEmpty { return type.properties }
        return effective(key.prefixes, of: type)
    }

    /// The TTL of `effective`, unless it is the type's own. Every write asks.
    package func ttl(for key: ObjectKey) -> TTL? {
        if byBucket.isEmpty { return nil }
        let prefixes = key.prefixes
        return byBucket[prefixes.bucket]?.properties.ttl ?? byType[prefixes.type]?.ttl
    }

    /// The change feed of a bucket (`ObjectKey.bucketPrefix`); nil if nobody has set it or watched.
    package func feed(of bucket: ByteBuffer) -> FeedRetention? { byBucket[bucket]?.properties.feed }

    package func effective(bucket: ByteBuffer, of type: BucketType) -> BucketProperties {
        effective((ObjectKey.typePrefix(ByteBuffer(string: type.name)), bucket), of: type)
    }

    private func effective(_ prefixes: (type: ByteBuffer, bucket: ByteBuffer), of type: BucketType) -> BucketProperties
    {
        var properties = type.properties
        if let overrides = byType[prefixes.type] { properties = properties.merging(overrides: overrides) }
        if let update = byBucket[prefixes.bucket] { properties = properties.merging(overrides: update.properties) }
        return properties
    }
}

// Operators' overrides of bucket and bucket type properties. Of each property the latest update wins. Overrides spread to all members,
// and are kept in one metadata record. `n` and `type` belong to the layout, and never change here.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// All overrides that this node knows.
package struct PropertiesTable {
    /// The updates of each bucket, oldest first, each reduced to the properties that it still decides.
    private var history: [ByteBuffer: [PropertiesUpdate]] = [:]
    /// What `history` comes to.
    private var byBucket: [ByteBuffer: BucketProperties] = [:]
    /// A second index of the overrides of whole types, by `typePrefix`. Every key contains that prefix, but not that of the empty bucket.
    private var byType: [ByteBuffer: BucketProperties] = [:]

    /// How often the length of some feed has changed. While it is 0, no bucket has a feed.
    package private(set) var feedChanges = 0

    /// How often any override has changed.
    package private(set) var changes = 0

    init() {}

    /// Restores the metadata record. Unreadable entries are skipped, and the peers send them again.
    init(restoring record: ByteBuffer?) {
        for case .properties(let update) in Message.readable(in: record) { _ = take(update) }
    }

    /// The metadata record: one frame for each update.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.properties(update).encode(into: &out) }
        return out
    }

    package var isEmpty: Bool { byBucket.isEmpty }

    /// What a peer needs in order to know as much, in order of the buckets.
    var updates: [PropertiesUpdate] { buckets.flatMap(updates(of:)) }

    func updates(of bucket: ByteBuffer) -> [PropertiesUpdate] { history[bucket] ?? [] }

    /// All overrides, in order of their buckets.
    package var overrides: [PropertiesUpdate] { buckets.compactMap { self[$0] } }

    /// All overrides of a bucket, with the stamp of the latest.
    package subscript(bucket: ByteBuffer) -> PropertiesUpdate? {
        guard var latest = history[bucket]?.last, let properties = byBucket[bucket] else { return nil }
        latest.patch = PropertiesPatch(replacingAllWith: properties)
        return latest
    }

    /// The feeds that watchers have switched on, in order of their buckets.
    var lapsingFeeds: [(bucket: ByteBuffer, lastRound: UInt64)] {
        let lapsing = byBucket.compactMap { bucket, properties in
            properties.feed.flatMap { $0.lastRound == 0 ? nil : (bucket: bucket, lastRound: $0.lastRound) }
        }
        return lapsing.sorted { $0.bucket.isOrderedBefore($1.bucket) }
    }

    private var buckets: [ByteBuffer] { byBucket.keys.sorted { $0.isOrderedBefore($1) } }

    /// Takes the properties of which the update is the latest, and returns whether there were any.
    mutating func take(_ update: PropertiesUpdate) -> Bool {
        let (bucket, known) = (update.bucket.detached, updates(of: update.bucket))
        var open = PropertiesPatch.Name.allCases
        var kept: [PropertiesUpdate] = []
        // Of equal stamps, the known update comes first.
        let newestFirst = known.filter { $0.stamp >= update.stamp }.reversed() + [update]
        for next in newestFirst + known.filter({ $0.stamp < update.stamp }).reversed() {
            let names = next.patch.names.filter(open.contains)
            guard !names.isEmpty else { continue }
            open.removeAll(where: names.contains)
            let patch = PropertiesPatch(names, of: next.patch.values)
            kept.insert(PropertiesUpdate(bucket: bucket, patch: patch, stamp: next.stamp), at: 0)
        }
        guard kept != known else { return false }
        history[bucket] = kept
        keep(kept.reduce(BucketProperties()) { $1.patch.applied(to: $0) }, of: bucket)
        return true
    }

    private mutating func keep(_ properties: BucketProperties, of bucket: ByteBuffer) {
        if properties.feed?.rounds ?? 0 != feed(of: bucket)?.rounds ?? 0 { feedChanges += 1 }
        byBucket[bucket] = properties
        changes += 1
        // A prefix from a peer may be malformed.
        let first = ObjectKey(encoded: ObjectKey(in: bucket, key: ByteBuffer()).bytes)
        if let first, first.bucket.readableBytes == 0 { byType[first.prefixes.type] = properties }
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
        return byBucket[prefixes.bucket]?.ttl ?? byType[prefixes.type]?.ttl
    }

    /// The change feed of a bucket (`ObjectKey.bucketPrefix`); nil if nobody has set it or watched.
    package func feed(of bucket: ByteBuffer) -> FeedRetention? { byBucket[bucket]?.feed }

    package func effective(bucket: ByteBuffer, of type: BucketType) -> BucketProperties {
        effective((ObjectKey.typePrefix(ByteBuffer(string: type.name)), bucket), of: type)
    }

    private func effective(_ prefixes: (type: ByteBuffer, bucket: ByteBuffer), of type: BucketType) -> BucketProperties
    {
        var properties = type.properties
        if let overrides = byType[prefixes.type] { properties = properties.merging(overrides: overrides) }
        if let overrides = byBucket[prefixes.bucket] { properties = properties.merging(overrides: overrides) }
        return properties
    }
}

extension Message {
    /// The messages of a metadata record that consists of frames.
    static func readable(in record: ByteBuffer?) -> [Message] {
        guard let record else { return [] }
        var decoder = FrameDecoder(maxFrameBytes: max(record.readableBytes, Frame.headerBytes))
        decoder.append(record)
        var messages: [Message] = []
        while let frame = try? decoder.next() {
            if let message = try? Message.decode(kind: frame.kind, body: frame.body) { messages.append(message) }
        }
        return messages
    }
}

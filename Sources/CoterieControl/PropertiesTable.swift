// The overrides of buckets' and types' properties: last-writer-wins by hybrid time, spread to all members, kept in one
// metadata record. (`n` and `type` are the layout's and never change here.)

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// All overrides that this node knows.
package struct PropertiesTable {
    private var byBucket: [ByteBuffer: PropertiesUpdate] = [:]
    /// Those of whole types once more, by `typePrefix`: that is a part of each key, unlike the prefix of the empty bucket.
    private var byType: [ByteBuffer: BucketProperties] = [:]

    init() {}

    /// From the metadata record; what cannot be read is left out, and comes again from the peers.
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

    /// The metadata record's form: one frame an override.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.properties(update).encode(into: &out) }
        return out
    }

    package var isEmpty: Bool { byBucket.isEmpty }

    /// All overrides, in order of their buckets.
    var updates: [PropertiesUpdate] { byBucket.values.sorted { $0.bucket.isOrderedBefore($1.bucket) } }

    package subscript(bucket: ByteBuffer) -> PropertiesUpdate? { byBucket[bucket] }

    /// Takes an update that is newer than what is known. True where it was.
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
        byBucket[update.bucket] = update
        // The prefix may come from a peer, and be none.
        let first = ObjectKey(encoded: ObjectKey(in: update.bucket, key: ByteBuffer()).bytes)
        if let first, first.bucket.readableBytes == 0 { byType[first.prefixes.type] = update.properties }
    }

    /// What holds for a key: the type's own, its overrides, the bucket's overrides.
    package func effective(for key: ObjectKey, of type: BucketType) -> BucketProperties {
        if byBucket.isEmpty { return type.properties }
        return effective(key.prefixes, of: type)
    }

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

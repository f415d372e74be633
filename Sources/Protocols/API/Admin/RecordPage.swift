// The answer of `GET /admin/records`: a stretch of what one node holds of one group, as it is stored.
//
//     page := epoch, first round, last round (8 bytes each), next (length-prefixed; empty: the group has no more), record*
//     record := key, object (each length-prefixed)

import CoteriePrimitives
import NIOCore

/// A key with its encoded `CausalObject`.
public struct StoredRecord: Hashable, Sendable {
    public let key: ObjectKey
    /// Nil in a page: the node has lost the record. Nil in a backup: the key was deleted since the backup's base.
    public let object: ByteBuffer?

    public init(_ key: ObjectKey, _ object: ByteBuffer?) {
        self.key = key
        self.object = object
    }

    package func append(to out: inout ByteBuffer) {
        out.writeLengthPrefixed(key.bytes)
        out.writeLengthPrefixed(object ?? ByteBuffer())
    }

    /// Nil unless the bytes are records and nothing else.
    package static func all(in bytes: ByteBuffer) -> [StoredRecord]? {
        var (bytes, records) = (bytes, [StoredRecord]())
        while bytes.readableBytes > 0 {
            guard let key = bytes.readLengthPrefixed().flatMap(ObjectKey.init(encoded:)),
                let object = bytes.readLengthPrefixed()
            else { return nil }
            records.append(StoredRecord(key, object.readableBytes > 0 ? object : nil))
        }
        return records
    }
}

/// Which records of a node are meant.
public enum RecordSource: String, Sendable {
    case replica, hints
}

public struct RecordPage: Hashable, Sendable {
    /// The layout under which all of it was read.
    public var epoch: Epoch
    /// The node's rounds when it began and ended to read.
    public var rounds: ClosedRange<UInt64>
    /// Ascending by key.
    public var records: [StoredRecord]
    /// Where to go on; nil: the group has no more.
    public var next: ByteBuffer?

    public init(epoch: Epoch, rounds: ClosedRange<UInt64>, records: [StoredRecord] = [], next: ByteBuffer? = nil) {
        self.epoch = epoch
        self.rounds = rounds
        self.records = records
        self.next = next
    }

    package func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        out.writeMultipleIntegers(epoch.rawValue, rounds.lowerBound, rounds.upperBound)
        out.writeLengthPrefixed(next ?? ByteBuffer())
        for record in records { record.append(to: &out) }
        return out
    }

    package init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let (epoch, first, last) = bytes.readMultipleIntegers(as: (UInt64, UInt64, UInt64).self), first <= last,
            let next = bytes.readLengthPrefixed(), let records = StoredRecord.all(in: bytes)
        else { return nil }
        self.init(
            epoch: Epoch(epoch), rounds: first ... last, records: records, next: next.readableBytes > 0 ? next : nil)
    }
}

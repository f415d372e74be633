// A new segment is written over the file of one that has gone, as PostgreSQL's and RocksDB's logs are: an fsync then has no new blocks
// to record, no zeros are written ahead (half of all bytes else), and nothing is freed.
//
//     0000000003.log  →  0000000003.spare  →  0000000009.log
//
// After a crash the former content stands behind the end of such a segment, and wherever its last writes have not arrived. Former records
// are none there, since a head's checksum depends on its segment. But former *values* are whatever clients have sent, perhaps the
// bytes of a record of that very place. So:
//
//   L10  A reused segment begins with a mark that carries a secret behind its digest, and that is durable before the file gets the
//        segment's name. Each write to it, and the segment itself, ends with such a mark. Of the last segment nothing counts behind the last
//        of them that follows without a gap from what they prove to be fsynced (L3).
//
// No client learns the secret; the file tells it to whoever opens it. A release that does not know of this reads such a segment as any other.

import CoteriePrimitives

/// Files of segments that have gone, kept to be written over.
struct Spares {
    /// Nil: none are kept.
    let secret: UInt64?
    /// By the segments that they were.
    var ready: [UInt32] = []

    /// The one that has gone last: most of it is still in the system's memory.
    mutating func take() -> Reuse? {
        guard let secret, let former = ready.popLast() else { return nil }
        return Reuse(former: former, secret: secret)
    }
}

/// What a segment is written over.
struct Reuse {
    let former: UInt32
    let secret: UInt64
}

/// How much of the last segment is its own, where it is a reused one (L10).
struct OwnPart: Equatable {
    /// Bytes that are known to have been fsynced.
    private(set) var proven: Int
    /// Behind what counts.
    private(set) var end: Int
    /// Behind the last bytes that were surely written to this segment.
    private(set) var written: Int

    private static let secretOffset = LogFormat.recordHeadLength + LogFormat.digestLength

    /// Nil where the segment is not reused. O(bytes).
    /// - Parameter start: so much is durable, by the checkpoint.
    init?(of raw: UnsafeRawBufferPointer, segment: UInt32, from start: Int) {
        let reader = RecordReader(segment: segment, base: 0)
        func mark(at place: Int) -> (record: ParsedRecord, secret: UInt64)? {
            guard case .record(let record) = reader.parse(raw, at: place), record.head.kind == .mark,
                record.head.keyLength == LogFormat.digestLength + LogFormat.secretLength
            else { return nil }
            return (record, raw.load(at: place + Self.secretOffset, as: UInt64.self))
        }
        guard let (first, secret) = mark(at: LogFormat.segmentHeaderLength) else { return nil }
        (proven, written) = (start, first.end)
        for place in first.start ... raw.count - first.head.length
        where raw.load(at: place + Self.secretOffset, as: UInt64.self) == secret {
            guard let record = mark(at: place)?.record else { continue }
            proven = max(proven, record.head.valueLength)
            written = record.end
        }
        end = max(proven, first.end)
        var place = end
        while case .record(let record) = reader.parse(raw, at: place), record.bodyIsIntact(in: raw) {
            if let mark = mark(at: place), mark.secret == secret { end = record.end }
            place = record.end
        }
        written = max(written, place)
    }
}

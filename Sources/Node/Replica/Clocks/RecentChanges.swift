// The keys of watched buckets whose events this replica has handled lately. They spare the change feed a walk over the bucket, and
// may be forgotten at any time.
//
// What must hold: **if a key has an event that a span's clock lacks, the key is in that span or a later one.**

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// For each watched bucket and group, the changed keys since some earlier states of the clock.
struct RecentChanges {
    private struct Span {
        /// The replica's clock when the span began.
        let clock: PartitionClock
        var keys: Set<ByteBuffer> = []
        var bytes = 0
    }

    private struct Log {
        /// See `GroupClocks.adoptions`.
        let adoptions: Int
        /// The oldest first; never empty.
        var spans: [Span]
    }

    /// By `ObjectKey.bucketPrefix`.
    private var logs: [ByteBuffer: [Group: Log]] = [:]
    private var bytes = 0
    /// The keys of all watched buckets in the order of their events, each behind its length.
    private var latest = ByteBuffer()
    /// How many bytes were ever written to `latest`.
    private(set) var end: UInt64 = 0

    /// For all buckets together.
    private static let mostBytes = 32 << 20
    /// What a key takes beside its own bytes.
    private static let bytesPerKey = 128
    /// Each page sorts the keys that it chooses from, and a walk over the bucket is no slower than sorting more.
    private static let mostKeysInSpan = 4_096
    private static let mostSpans = 8
    private static let mostLatestBytes = 1 << 20

    var isEmpty: Bool { logs.isEmpty }

    /// An event of the key was handled.
    mutating func note(_ key: ByteBuffer, in group: Group) {
        guard let bucket = ObjectKey(encoded: key)?.prefixes.bucket, logs[bucket] != nil else { return }
        appendToLatest(key)
        guard var log = logs[bucket]?.removeValue(forKey: group) else { return }
        let last = log.spans.count - 1
        if !log.spans[last].keys.contains(key) {
            log.spans[last].keys.insert(key.detached)
            log.spans[last].bytes += key.readableBytes + Self.bytesPerKey
            bytes += key.readableBytes + Self.bytesPerKey
        }
        while let newest = log.spans.last, bytes > Self.mostBytes || newest.keys.count > Self.mostKeysInSpan {
            bytes -= log.spans.removeFirst().bytes
        }
        if !log.spans.isEmpty { logs[bucket]?[group] = log }
    }

    private mutating func appendToLatest(_ key: ByteBuffer) {
        if latest.readableBytes >= Self.mostLatestBytes {
            // That may cut a key in two. No earlier `end` lies within a key, so nobody reads the remainder.
            latest.moveReaderIndex(forwardBy: latest.readableBytes / 2)
            latest.discardReadBytes()
        }
        let before = latest.writerIndex
        latest.writeLengthPrefixed(key)
        end += UInt64(latest.writerIndex - before)
    }

    /// The keys with events since `end` had this value, each behind its length. Nil if they are not all remembered.
    func keys(since earlier: UInt64) -> ByteBuffer? {
        guard earlier <= end, end - earlier <= latest.readableBytes else { return nil }
        return ByteBuffer(bytes: latest.readableBytesView.suffix(Int(end - earlier)))
    }

    /// Begins a new span, unless the last one is still empty. The first call for a group begins to remember its keys.
    mutating func mark(_ bucket: ByteBuffer, _ group: Group, _ now: borrowing GroupClocks) {
        var log = logs[bucket]?.removeValue(forKey: group) ?? Log(adoptions: now.adoptions, spans: [])
        if log.adoptions != now.adoptions {
            bytes -= log.spans.reduce(0) { $0 + $1.bytes }
            log = Log(adoptions: now.adoptions, spans: [])
        }
        if log.spans.last?.keys.isEmpty != true { log.spans.append(Span(clock: now.clock)) }
        if log.spans.count > Self.mostSpans {
            let second = log.spans.remove(at: 1)
            for key in second.keys where !log.spans[0].keys.insert(key).inserted {
                log.spans[0].bytes -= key.readableBytes + Self.bytesPerKey
                bytes -= key.readableBytes + Self.bytesPerKey
            }
            log.spans[0].bytes += second.bytes
            if log.spans[0].keys.count > Self.mostKeysInSpan { bytes -= log.spans.removeFirst().bytes }
        }
        if logs[bucket] == nil { logs[bucket.detached] = [:] }
        logs[bucket]?[group] = log
    }

    /// At least the keys that have an event which `reported` lacks, ascending. Nil if they are not all remembered.
    func keys(of bucket: ByteBuffer, in group: Group, after reported: PartitionClock) -> [ByteBuffer]? {
        guard let spans = logs[bucket]?[group]?.spans,
            let first = spans.lastIndex(where: { $0.clock.isSubset(of: reported) })
        else { return nil }
        return spans[first...].reduce(into: Set()) { $0.formUnion($1.keys) }.sorted { $0.isOrderedBefore($1) }
    }

    mutating func forget(_ partition: PartitionIndex) {
        for (bucket, groups) in logs {
            for (group, log) in groups where group.partition == partition {
                bytes -= log.spans.reduce(0) { $0 + $1.bytes }
                logs[bucket]?[group] = nil
            }
        }
    }

    mutating func forget(where goes: (_ bucket: ByteBuffer) -> Bool) {
        for (bucket, groups) in logs where goes(bucket) {
            bytes -= groups.values.lazy.flatMap(\.spans).reduce(0) { $0 + $1.bytes }
            logs[bucket] = nil
        }
    }
}

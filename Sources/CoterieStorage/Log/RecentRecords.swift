// The log's newest puts, in memory. Most reads are of what was stored lately, if only because each write reads what it
// replaces; and a system call costs more than all else that a read of a small record does.

import CoteriePrimitives
import NIOCore

/// Small puts of the last so many bytes of the log. What lies `p` bytes behind the log's beginning (at opening) lies here at
/// `p` modulo the capacity, until the log comes round to that place again.
///
/// The newest put of most keys is found by the key's hash. That walks past the index, whose pages are seldom in the
/// processor's caches; others are found by the place that the index tells.
struct RecentRecords: ~Copyable {
    /// Longer records are read from the disk: there the call does not matter.
    static let longest = 4 << 10
    /// One place among the newest for so many bytes.
    private static let bytesPerPlace = 256

    let capacity: Int
    /// Without memory before the first record, as `newest`.
    private var bytes = ByteBuffer()
    /// By hash, two and two: the last put of a key comes before all older ones of that key, if it is here.
    private var newest: [Put] = []
    /// Where segments begin, the newest last: those of which something may still be here.
    private var starts: [(segment: UInt32, position: UInt64)] = []

    /// Where a put lies in the log, and 12 bits of its key's hash, by which most others are told apart without a look at them.
    private struct Put {
        static let none = Put(bits: 0)
        let bits: UInt64

        private init(bits: UInt64) { self.bits = bits }

        init(_ hash: UInt64, at position: UInt64) { bits = hash << 52 | position + 1 }

        /// One beyond the position; 0: there is none.
        var end: UInt64 { bits & ((1 << 52) - 1) }
        func isOf(_ hash: UInt64) -> Bool { bits >> 52 == hash & 0xfff }
    }

    init(capacity: Int) { self.capacity = capacity }

    /// A segment begins at `position`.
    mutating func begin(_ segment: UInt32, at position: UInt64) {
        guard capacity > 0 else { return }
        let gone = starts.indices.dropFirst().last { starts[$0].position + UInt64(capacity) <= position }
        if let gone { starts.removeFirst(gone) }
        starts.append((segment, position))
    }

    /// Notes a record that the log has at `position`.
    @inline(__always)
    mutating func keep(
        _ record: UnsafeRawBufferPointer, _ head: RecordHead, _ key: UnsafeRawBufferPointer, at position: UInt64
    ) {
        guard capacity > 0, head.kind == .put || head.kind == .remove else { return }
        if newest.isEmpty {
            bytes = ByteBuffer(capacity: capacity)
            newest = Array(repeating: .none, count: 2 * max(1, capacity / Self.bytesPerPlace / 2))
        }
        let hash = Self.hash(head.group, key)
        let first = first(of: hash)
        guard head.kind == .put, let place = place(of: record.count, at: position) else {
            newest[first] = .none
            newest[first + 1] = .none
            return
        }
        if !newest[first].isOf(hash) { newest[first + 1] = newest[first] }
        newest[first] = Put(hash, at: position)
        bytes.withVeryUnsafeMutableBytes { $0.write(record, at: place) }
    }

    /// The value of a key; nil where it is not found here. `end`: of the log. O(1).
    @inline(__always)
    func value(of key: UnsafeRawBufferPointer, in group: Group, end: UInt64) -> ByteBuffer? {
        guard !newest.isEmpty else { return nil }
        guard let start = start(ofNewest: Self.hash(group, key), end: end) else { return nil }
        return bytes.withVeryUnsafeBytes { raw in
            ParsedRecord(head: RecordHead(.put, in: raw, at: start), start: start).value(of: key, in: group, raw)
        }
    }

    /// Of `value`. False: that will find nothing.
    @inline(__always)
    func prefetch(_ step: PrefetchStep, of key: UnsafeRawBufferPointer, in group: Group, end: UInt64) -> Bool {
        guard !newest.isEmpty else { return false }
        let hash = Self.hash(group, key)
        switch step {
        case .way: newest.withUnsafeBytes { $0.prefetch(at: first(of: hash) * MemoryLayout<Put>.stride) }
        case .target:
            guard let start = start(ofNewest: hash, end: end) else { return false }
            // How long it is stands in the record itself; the processor follows a longer one by itself.
            bytes.withVeryUnsafeBytes { $0.prefetch(at: start, count: Self.bytesPerPlace + 64) }
        }
        return true
    }

    /// Where the newest put lies whose key has this hash, if it is here.
    @inline(__always)
    private func start(ofNewest hash: UInt64, end: UInt64) -> Int? {
        let first = first(of: hash)
        let put = newest[first].isOf(hash) ? newest[first] : newest[first + 1]
        guard put.isOf(hash), put.end > 0, put.end - 1 + UInt64(capacity) >= end else { return nil }
        return Int((put.end - 1) % UInt64(capacity))
    }

    /// Hands the put that lies at `location` of the log to `body`; nil where it is not here. `end`: of the log. O(1).
    @inline(__always)
    func read<Value>(_ location: Location, end: UInt64, _ body: (UnsafeRawBufferPointer) -> Value?) -> Value? {
        guard let start = starts.last(where: { $0.segment == location.segment }) else { return nil }
        let position = start.position + UInt64(location.offset)
        guard position + UInt64(capacity) >= end, let place = place(of: Int(location.length), at: position) else {
            return nil
        }
        return bytes.withVeryUnsafeBytes { body($0.part(place, Int(location.length))) }
    }

    /// Where a record lies; nil of one that is not kept: it is long, or the end would lie between its bytes.
    @inline(__always)
    private func place(of length: Int, at position: UInt64) -> Int? {
        guard length <= Self.longest else { return nil }
        let place = Int(position % UInt64(capacity))
        return place + length <= capacity ? place : nil
    }

    @inline(__always)
    private static func hash(_ group: Group, _ key: UnsafeRawBufferPointer) -> UInt64 {
        UInt64(crc32(key, continuing: ContentDigest.seed(of: group)))
    }

    /// The first of the two places for keys of a hash.
    @inline(__always)
    private func first(of hash: UInt64) -> Int { Int((hash &* UInt64(newest.count / 2)) >> 32) * 2 }
}

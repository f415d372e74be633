// Records that were stored or read lately, in memory: a system call costs more than all else that a read of a small record does. A ring
// of bytes with a hash table that may forget, as in MICA's cache (Lim, Han, Andersen and Kaminsky, NSDI 2014).
//
// What must hold: what is found here is its key's newest record. So each put and removal that the log takes is told to `keep`, and
// nothing else is but a record that the index points at in that moment.
//
// Before each record stands where its key was in the index when it was written, so that the next write need not search for it (as by
// InnoDB's adaptive hash index). That is a guess: the index looks whether it is true. Before that stands the caller's digest of the value.

import CoteriePrimitives
import NIOCore

/// Small puts, each until the ring of `capacity` bytes has come round to it. They are found by their keys' hash. That walks past the
/// index, whose pages are seldom in the processor's caches.
struct RecentRecords: ~Copyable {
    /// Longer records are read from the disk: there the call does not matter.
    static let longest = 4 << 10
    /// One place in the table for so many bytes of the ring.
    private static let bytesPerPlace = 128
    /// Places that a key may have: half a line of the processor's cache.
    private static let ways = 4
    /// A record's digest and its place in the index.
    private static let bytesBefore = 8 + IndexPlace.length
    /// Bytes of a record that are prefetched at most: the processor follows a longer one by itself.
    private static let mostPrefetched = 320

    private let capacity: Int
    /// Without memory before the first record, as `table`.
    private var ring = ByteBuffer()
    /// Positions count the bytes that have gone through the ring: that of the next record, and that at which its lap has begun.
    private var end = 0
    private var lap = 0
    /// Sets of `ways` places, the newest put first. No two of a set have one tag, so a key has one place at most.
    private var table: [Put] = []
    private var copies = Arena()
    /// How long a record is stands in the record itself: it is taken to be as long as the longer ones of late.
    private var prefetched = 0
    /// Where in the ring the record lies that `keep` was told last; nil: nowhere.
    private var lastKept: Int?

    /// A put's position, and a tag of 12 bits of its key's hash, by which most others are told apart without a look at them.
    private struct Put {
        private var bits: UInt64 = 0

        /// An empty place: no key has its tag.
        init() {}

        init(_ hash: UInt64, at position: Int) { bits = Self.tag(hash) << 52 | UInt64(position) }

        var position: Int { Int(bits & ((1 << 52) - 1)) }
        func isOf(_ hash: UInt64) -> Bool { bits >> 52 == Self.tag(hash) }
        private static func tag(_ hash: UInt64) -> UInt64 { max(1, hash & 0xfff) }
    }

    init(capacity: Int) { self.capacity = capacity }

    /// Notes a key's newest record. O(its bytes).
    @inline(__always)
    mutating func keep(_ record: UnsafeRawBufferPointer, _ head: RecordHead, _ key: UnsafeRawBufferPointer) {
        lastKept = nil
        guard capacity > 0, head.kind == .put || head.kind == .remove else { return }
        if table.isEmpty {
            ring = ByteBuffer(capacity: capacity)
            table = Array(repeating: Put(), count: Self.ways * max(1, capacity / Self.bytesPerPlace / Self.ways))
        }
        let hash = Self.hash(head.group, key)
        let (first, former) = (first(of: hash), place(of: hash))
        let room = Self.room(for: record.count)
        guard head.kind == .put, record.count <= Self.longest, room <= capacity else {
            if let former { table[former] = Put() }
            return
        }
        prefetched = max(min(record.count, Self.mostPrefetched), prefetched - 1)
        if let former, overwrite(table[former], with: record) {
            lastKept = start(of: table[former])
            return
        }
        if end + room > lap + capacity {
            lap += capacity
            end = lap
        }
        for place in (first ..< (former ?? first + Self.ways - 1)).reversed() { table[place + 1] = table[place] }
        table[first] = Put(hash, at: end)
        let start = start(of: table[first])
        withRing {
            $0.store(IndexPlace.unknown.bits, at: start - IndexPlace.length)
            $0.store(0 as UInt64, at: start - Self.bytesBefore)
            $0.write(record, at: start)
        }
        lastKept = start
        end += room
    }

    /// Of the record that `keep` was told last.
    @inline(__always)
    mutating func note(_ place: IndexPlace) {
        guard let lastKept else { return }
        withRing { $0.store(place.bits, at: lastKept - IndexPlace.length) }
    }

    /// The same.
    @inline(__always)
    mutating func note(digest: UInt64) {
        guard let lastKept else { return }
        withRing { $0.store(digest, at: lastKept - Self.bytesBefore) }
    }

    /// See `StorageEngine.withCached`.
    @inline(__always)
    mutating func withValue(
        of key: UnsafeRawBufferPointer, in group: Group, _ body: (UnsafeRawBufferPointer, inout UInt64) -> Void
    ) -> Bool {
        withRing { memory in
            let raw = UnsafeRawBufferPointer(memory)
            guard let record = find(key, in: group, raw), record.bodyIsIntact(in: raw) else { return false }
            var digest = raw.load(at: record.start &- Self.bytesBefore, as: UInt64.self)
            body(record.value(in: raw), &digest)
            memory.store(digest, at: record.start &- Self.bytesBefore)
            return true
        }
    }

    /// What was noted of a record that `prefetchRecord` has found.
    @inline(__always)
    func place(ofRecordAt start: Int) -> IndexPlace {
        ring.withVeryUnsafeBytes { IndexPlace(bits: $0.load(at: start - IndexPlace.length, as: UInt32.self)) }
    }

    /// The ring is never shared, so nothing has to be copied before a write.
    @inline(__always)
    private func withRing<Result>(_ body: (UnsafeMutableRawBufferPointer) -> Result) -> Result {
        ring.withVeryUnsafeBytes { body(UnsafeMutableRawBufferPointer(mutating: $0)) }
    }

    /// What a record takes of the ring: the next of its key is often a byte longer.
    @inline(__always)
    private static func room(for length: Int) -> Int { (bytesBefore + length + 15) & ~15 }

    /// A record takes the room of the one that it replaces, so that keys which are written often push no others out. False where it does
    /// not fit there, or the ring will soon come round to it.
    @inline(__always)
    private mutating func overwrite(_ former: Put, with record: UnsafeRawBufferPointer) -> Bool {
        guard former.position + capacity - capacity / 8 >= end else { return false }
        return withRing { raw in
            let start = start(of: former)
            let length = RecordHead(.put, in: UnsafeRawBufferPointer(raw), at: start).length
            guard Self.room(for: record.count) <= Self.room(for: length) else { return false }
            raw.store(0 as UInt64, at: start - Self.bytesBefore)
            raw.write(record, at: start)
            return true
        }
    }

    /// The value of a key; nil where it is not found here. O(its bytes).
    @inline(__always)
    mutating func value(of key: ByteBuffer, in group: Group) -> ByteBuffer? {
        copy(of: key, in: group) { record, raw in record.value(in: raw) }
    }

    /// As `value` with head, key and note, as the log has it.
    mutating func record(of key: ByteBuffer, in group: Group) -> ByteBuffer? {
        copy(of: key, in: group) { record, raw in raw.part(record.start, record.head.length) }
    }

    /// The length of the key's record; nil if it is not found here. O(the key's bytes).
    @inline(__always)
    func length(of key: UnsafeRawBufferPointer, in group: Group) -> Int? {
        ring.withVeryUnsafeBytes { find(key, in: group, $0)?.head.length }
    }

    /// Whether `value` is likely to find something: the record itself is not looked at. O(the key's bytes).
    func mayHave(_ key: ByteBuffer, in group: Group) -> Bool {
        !table.isEmpty && key.withUnsafeReadableBytes { start(of: Self.hash(group, $0)) != nil }
    }

    @inline(__always)
    private mutating func copy(
        of key: ByteBuffer, in group: Group, _ part: (ParsedRecord, UnsafeRawBufferPointer) -> UnsafeRawBufferPointer
    ) -> ByteBuffer? {
        key.withUnsafeReadableBytes { key in
            ring.withVeryUnsafeBytes { raw in
                guard let record = find(key, in: group, raw), record.bodyIsIntact(in: raw) else { return nil }
                return copies.copy(part(record, raw))
            }
        }
    }

    /// `raw`: the ring.
    @inline(__always)
    private func find(_ key: UnsafeRawBufferPointer, in group: Group, _ raw: UnsafeRawBufferPointer) -> ParsedRecord? {
        guard !table.isEmpty, let start = start(of: Self.hash(group, key)) else { return nil }
        let record = ParsedRecord(head: RecordHead(.put, in: raw, at: start), start: start)
        return record.isOf(key, in: group, raw) ? record : nil
    }

    /// Of the places of the table that tell where a key's record is.
    @inline(__always)
    func prefetchWay(to key: UnsafeRawBufferPointer, in group: Group) {
        table.withUnsafeBytes { $0.prefetch(at: first(of: Self.hash(group, key)) * MemoryLayout<Put>.stride) }
    }

    /// Reads the way. Returns where in the ring the record is likely to lie; nil: `value` will find nothing.
    @inline(__always)
    func prefetchRecord(of key: UnsafeRawBufferPointer, in group: Group) -> Int? {
        guard !table.isEmpty, let start = start(of: Self.hash(group, key)) else { return nil }
        ring.withVeryUnsafeBytes {
            $0.prefetch(at: start - Self.bytesBefore, count: prefetched + Self.bytesBefore + 63)
        }
        return start
    }

    /// Where in the ring the put lies whose key has this hash, if it is still there.
    @inline(__always)
    private func start(of hash: UInt64) -> Int? {
        guard let place = place(of: hash), table[place].position + capacity >= end else { return nil }
        return start(of: table[place])
    }

    @inline(__always)
    private func start(of put: Put) -> Int {
        Self.bytesBefore &+ (put.position >= lap ? put.position &- lap : put.position &+ capacity &- lap)
    }

    /// 32 bits. Keys that are made to collide only push each other out.
    @inline(__always)
    private static func hash(_ group: Group, _ key: UnsafeRawBufferPointer) -> UInt64 {
        quickHash(key, seed: ContentDigest.seed(of: group)) >> 32
    }

    /// Without a branch for each way, which would often be guessed wrong.
    @inline(__always)
    private func place(of hash: UInt64) -> Int? {
        let first = first(of: hash)
        var matches = 0
        for way in 0 ..< Self.ways { matches |= (table[first &+ way].isOf(hash) ? 1 : 0) &<< way }
        return matches == 0 ? nil : first &+ matches.trailingZeroBitCount
    }

    /// The first of the places for keys of a hash.
    @inline(__always)
    private func first(of hash: UInt64) -> Int { Int((hash &* UInt64(table.count / Self.ways)) >> 32) * Self.ways }
}

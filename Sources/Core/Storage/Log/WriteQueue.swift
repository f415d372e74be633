// Bytes on their way into the log: encoded at once, given a place at once, written later.
//
//     applied ≥ written ≥ durable        (three counters of log bytes since opening)
//
// What is not written yet is read from here. A failed write's bytes come back to the front of the queue, with the same
// places, so that nothing that points at them changes.

import CoteriePrimitives
import NIOCore

/// The log's end: where records are appended before they reach the disk.
struct WriteQueue: ~Copyable {
    /// Consecutive bytes of one segment.
    struct Chunk {
        let segment: UInt32
        let base: UInt32
        var bytes: ByteBuffer
        /// The segment ends here: it is to be fsynced before the next one gets its first byte (L2).
        var seals: Bool
        /// It begins a segment, in the file of this one (L10).
        var former: UInt32?
    }

    /// Chunks that are complete: full, of sealed segments, or returned by a failed write.
    private(set) var closed: [Chunk] = []
    /// Chunks that a write is at work on.
    private(set) var inFlight: [Chunk] = []
    /// The chunk that records are appended to; at `tailBase` of segment `active`.
    private var tail = ByteBuffer()
    private var tailBase: UInt32 = 0
    /// The chunk that was written last, kept for its memory.
    private var spare: ByteBuffer?
    /// The segment appended to; nil until the first record after opening.
    private(set) var active: UInt32?
    /// Nil where it has a file of its own.
    private(set) var reuse: Reuse?
    /// What the next segment's header says about the one before.
    private var previous: (number: UInt32, length: UInt64)
    private(set) var nextNumber: UInt32

    /// Log bytes since opening: applied, handed to the operating system, fsynced.
    private(set) var appliedEnd: UInt64 = 0
    private(set) var writtenEnd: UInt64 = 0
    private(set) var durableEnd: UInt64 = 0
    /// Where `writtenEnd` lies. Of no meaning before the first write.
    private(set) var written = LogPosition(segment: 0, offset: 0)
    /// How much of the active segment is fsynced, and how much of it needs no further mark (L3).
    private var proven: UInt32 = 0
    private var marked: UInt32 = 0
    /// The log bytes of the last mark that came with no records, and whether barriers cover them.
    private var loneMark: (bytes: Range<UInt64>, isNeeded: Bool)?
    /// Here, so that no record is appended past it.
    var recent: RecentRecords

    init(nextNumber: UInt32, previous: (number: UInt32, length: UInt64), recentBytes: Int) {
        self.nextNumber = nextNumber
        self.previous = previous
        recent = RecentRecords(capacity: recentBytes)
    }

    var isEmpty: Bool { closed.isEmpty && tail.readableBytes == 0 }
    /// Whether what waits ends a segment, which is fsynced then.
    var hasSeals: Bool { closed.contains { $0.seals } }
    /// Bytes that are not written yet.
    var waitingBytes: Int { Int(appliedEnd - writtenEnd) }
    /// What a durable barrier has to cover: all that is applied, but for an idle store's mark at the end.
    var neededEnd: UInt64 {
        guard let loneMark, !loneMark.isNeeded, loneMark.bytes.upperBound == appliedEnd else { return appliedEnd }
        return loneMark.bytes.lowerBound
    }
    /// Where the next record will lie; of a segment that does not exist yet, its beginning.
    var end: LogPosition {
        guard let active else { return LogPosition(segment: nextNumber, offset: 0) }
        return LogPosition(segment: active, offset: tailEnd)
    }
    private var tailEnd: UInt32 { tailBase + UInt32(tail.readableBytes) }

    /// Whether a batch of so many record bytes makes a new segment due.
    func mustRoll(for bytes: Int, segmentBytes: Int) -> Bool {
        guard active != nil else { return true }
        return Int(tailEnd) > LogFormat.segmentHeaderLength && Int(tailEnd) + bytes > segmentBytes
    }

    /// Seals the active segment, if there is one, and begins the next. Returns their numbers.
    mutating func roll(over reuse: Reuse? = nil) -> (sealed: UInt32?, begun: UInt32) {
        let sealed = active
        if let sealed {
            previous = (sealed, UInt64(tailEnd))
            closeTail(seals: true)
        }
        let begun = nextNumber
        nextNumber += 1
        active = begun
        self.reuse = reuse
        tailBase = 0
        proven = 0
        marked = 0
        let header = SegmentHeader(number: begun, previous: previous.number, previousLength: previous.length)
        tail.writeWithUnsafeMutableBytes(minimumWritableBytes: LogFormat.segmentHeaderLength) { raw in
            header.write(to: raw)
            return LogFormat.segmentHeaderLength
        }
        appliedEnd += UInt64(LogFormat.segmentHeaderLength)
        return (sealed, begun)
    }

    /// Encodes a record at the log's end. A segment must have been begun.
    @inline(__always)
    mutating func append(
        _ head: RecordHead, key: UnsafeRawBufferPointer, note: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer
    ) -> Location {
        guard let active else { preconditionFailure("a record needs a segment") }
        let offset = tailEnd
        let length = head.length
        if length > tail.writableBytes { closeFullTail(before: length) }
        tail.write(atMost: length) {
            let raw = $0.room(length)
            head.write(key: key, to: raw, segment: active, offset: offset)
            raw.write(note, at: LogFormat.recordHeadLength + key.count)
            raw.write(value, at: LogFormat.recordHeadLength + key.count + note.count)
            recent.keep(UnsafeRawBufferPointer(raw), head, key)
        }
        tail.prefetchRoom()
        appliedEnd += UInt64(length)
        return Location(segment: active, offset: offset, length: UInt32(length), checksum: head.bodyChecksum)
    }

    /// The bytes of a record that is not written yet; nil for one that is.
    @inline(__always)
    func bytes(at location: Location) -> ByteBuffer? {
        guard writtenEnd < appliedEnd else { return nil }
        if location.segment == active, location.offset >= tailBase {
            return tail.getSlice(at: tail.readerIndex + Int(location.offset - tailBase), length: Int(location.length))
        }
        return Self.slice(closed, at: location) ?? Self.slice(inFlight, at: location)
    }

    /// O(log chunks): behind a disk that hangs there are hundreds.
    private static func slice(_ chunks: [Chunk], at location: Location) -> ByteBuffer? {
        let wanted = LogPosition(segment: location.segment, offset: location.offset)
        let behind = chunks.indices.partitionPoint {
            LogPosition(segment: chunks[$0].segment, offset: chunks[$0].base) <= wanted
        }
        guard behind > 0, chunks[behind - 1].segment == location.segment else { return nil }
        let chunk = chunks[behind - 1]
        return chunk.bytes.getSlice(
            at: chunk.bytes.readerIndex + Int(location.offset - chunk.base), length: Int(location.length))
    }

    /// Bytes of memory that a tail has at most, unless its first record needs more.
    private static var largestTail: Int { 1 << 20 }

    /// A tail is copied whole when it grows, and when it is appended to while somebody holds a record of it: so it stays small.
    @inline(never)
    private mutating func closeFullTail(before length: Int) {
        if tail.readableBytes + length > Self.largestTail { closeTail(seals: false, room: length) }
    }

    /// - Parameter room: the next tail has at least so many bytes.
    private mutating func closeTail(seals: Bool, room: Int = 1 << 10) {
        guard let active, seals || tail.readableBytes > 0 else { return }
        let length = tail.readableBytes
        let former = tailBase == 0 ? reuse?.former : nil
        closed.append(Chunk(segment: active, base: tailBase, bytes: tail, seals: seals, former: former))
        tailBase += UInt32(length)
        let wanted = max(room, min(2 * length, Self.largestTail))
        if var spare = spare.take(), (wanted ... 4 * wanted).contains(spare.capacity) {
            spare.clear()
            tail = spare
        } else {
            tail = ByteBuffer(capacity: wanted)
        }
    }
}

extension WriteQueue {
    /// Writes a mark where more of the active segment is fsynced than the last one says, with the digest of what is
    /// stored (L9); in a reused segment behind whatever waits (L10). Returns its length.
    mutating func appendMark(_ digest: ContentDigest) -> Int {
        guard proven > marked || reuse != nil && loneMark?.bytes.upperBound != appliedEnd, tail.readableBytes > 0
        else { return 0 }
        return writeMark(digest)
    }

    /// The same although no record may be waiting. Returns the mark's length.
    /// - Parameter isNeeded: durable barriers cover the mark, also one that was there already.
    mutating func appendLoneMark(_ digest: ContentDigest, isNeeded: Bool) -> Int {
        if isNeeded { loneMark?.isNeeded = true }
        guard proven > marked else { return 0 }
        let (start, provesAll) = (appliedEnd, proven == tailEnd)
        let length = writeMark(digest)
        // A mark needs no mark, or an idle store would never rest.
        if provesAll { marked = tailEnd }
        loneMark = (start ..< appliedEnd, isNeeded)
        return length
    }

    private mutating func writeMark(_ digest: ContentDigest) -> Int {
        marked = max(marked, proven)
        let head = RecordHead(
            kind: .mark, flags: RecordHead.first | RecordHead.last,
            keyLength: LogFormat.digestLength + (reuse == nil ? 0 : LogFormat.secretLength),
            valueLength: Int(proven))
        let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
        return withUnsafeBytes(of: (digest.value.littleEndian, (reuse?.secret ?? 0).littleEndian)) { key in
            Int(append(head, key: key.part(0, head.keyLength), note: nothing, value: nothing).length)
        }
    }

    /// All chunks that wait, to be written in order. They stay readable until `wrote` or `failed`.
    mutating func take() -> [Chunk] {
        precondition(inFlight.isEmpty, "one write is in flight at a time")
        closeTail(seals: false)
        swap(&inFlight, &closed)
        return inFlight
    }

    /// The chunks taken are written: all of the log up to `end`, fsynced if `durable`, the active segment up to
    /// `offset`.
    mutating func wrote(upTo end: UInt64, durable: Bool, active offset: LogPosition) {
        if let last = inFlight.popLast(), last.bytes.capacity <= Self.largestTail { spare = last.bytes }
        inFlight.removeAll(keepingCapacity: true)
        writtenEnd = end
        written = offset
        if durable { synced(upTo: end, active: offset) }
    }

    /// All that was written up to `end` is fsynced.
    mutating func synced(upTo end: UInt64, active offset: LogPosition) {
        guard end > durableEnd else { return }
        durableEnd = end
        if offset.segment == active { proven = offset.offset }
    }

    /// The chunks taken could not be written: they wait again, before all others.
    mutating func failed() {
        closed = inFlight + closed
        inFlight = []
    }

    /// Traps where an invariant does not hold.
    func checkInvariants() {
        precondition(durableEnd <= writtenEnd && writtenEnd <= appliedEnd, "\(durableEnd) \(writtenEnd) \(appliedEnd)")
        let waiting = (inFlight + closed).reduce(0) { $0 + $1.bytes.readableBytes } + tail.readableBytes
        precondition(waiting == waitingBytes, "\(waiting) bytes wait, \(waitingBytes) are counted")
        precondition(max(marked, proven) <= tailEnd, "marked \(marked), proven \(proven), end \(tailEnd)")
        for (chunk, next) in zip(inFlight + closed, (inFlight + closed).dropFirst()) {
            let follows = next.segment == chunk.segment && next.base == chunk.base + UInt32(chunk.bytes.readableBytes)
            precondition(follows != chunk.seals || next.segment > chunk.segment, "chunks do not follow each other")
        }
    }
}

// The stored and sent form of an object.
//
//     object  := version (1), vector (its context), sibling count varint, heads, payloads
//     head    := entry varint: which entry of the context has the sibling's replica,
//                distance varint: how far the sibling's counter lies behind that entry's (0 of the replica's last event),
//                payload length varint
//
// Heads ascend by dot; the payloads follow behind the last head, in the same order, so that contexts and dots are read
// without touching them. A live dot is written by its entry: one that the context does not cover cannot be said.
// Canonical: equal objects have equal bytes.

import CoteriePrimitives
import NIOCore

/// Why bytes are not an object.
public typealias ObjectCodecError = EncodingFault

/// What can be told of an encoded object without its payloads.
public struct CausalSummary: Hashable, Sendable {
    public let context: VersionVector
    /// The live dots, ascending.
    public let liveDots: [Dot]

    /// The same number as the object's `digest`.
    public var digest: UInt64 {
        liveDots.reduce(CausalDigest.hash(context)) { $0 ^ CausalDigest.hash(liveDot: $1) }
    }

    public var isTombstone: Bool { liveDots.isEmpty && !context.isEmpty }
}

extension CausalObject {
    /// The newest version of the format, and the one that is written.
    public static let formatVersion: UInt8 = 1

    /// How many bytes `encode` appends.
    public var encodedSize: Int {
        var (sum, heads) = (1 + ByteWriter.size(context) + varintSize(UInt64(siblings.count)), HeadEncoder())
        siblings.visit { sum += heads.size(of: $0.dot, length: $0.payload.readableBytes, in: context) }
        return sum + (remainder?.encodedSize ?? 0)
    }

    /// A bound on `encodedSize`. A head has two varints of 32 bits and one of 63; the version and both counts take less than a head.
    package var mostEncodedBytes: Int { ByteWriter.mostDotSize * context.count + payloadBytes + 19 * (entryCount + 1) }

    /// Whether `encodedSize` is more than so many bytes. Far below them it takes no look at each sibling of a large object.
    public func isLarger(than bytes: Int) -> Bool {
        mostEncodedBytes > bytes && encodedSize > bytes
    }

    /// Appends the object.
    public func encode(into buffer: inout ByteBuffer) { buffer.append(encodedSize) { encode(into: &$0) } }

    /// Writes its `encodedSize` bytes.
    public func encode(into writer: inout ByteWriter) {
        precondition(remainder == nil, "an excerpt is encoded")
        var heads = HeadEncoder(writingStartOf: context, siblings: siblings.count, into: &writer)
        siblings.visit { heads.write($0.dot, length: $0.payload.readableBytes, in: context, into: &writer) }
        siblings.visit { writer.raw($0.payload) }
    }

    /// The object in bytes of its own.
    public func encoded() -> ByteBuffer {
        let size = encodedSize
        var buffer = ByteBuffer(capacity: size)
        buffer.append(size) { encode(into: &$0) }
        return buffer
    }

    /// The same, for bytes that are not kept for long.
    public func encoded(in arena: inout Arena) -> ByteBuffer {
        arena.next(atMost: mostEncodedBytes) { encode(into: &$0) }
    }

    /// Takes an object off the front and leaves what follows. Payloads are slices that share the buffer's memory, and
    /// keep all of it alive. Where it throws, nothing is taken.
    public init(decoding buffer: inout ByteBuffer) throws(ObjectCodecError) {
        let source = buffer
        self = try buffer.take { (cursor) throws(EncodingFault) in
            try Self.object(from: &cursor, of: source)
        }
    }

    /// Takes bytes that are one object and nothing else. Payloads are slices that share the buffer's memory.
    public init(decoding buffer: borrowing ByteBuffer) throws(ObjectCodecError) {
        self = try buffer.parse { (cursor) throws(EncodingFault) in
            try Self.object(from: &cursor, of: buffer)
        }
    }

    /// Context and live dots of an encoded object, its payloads neither sliced nor touched.
    public static func peekContextAndDots(_ encoded: ByteBuffer) throws(ObjectCodecError) -> CausalSummary {
        try encoded.parse { (cursor) throws(EncodingFault) in
            let context = try cursor.objectContext()
            let count = try headCount(at: &cursor, entries: context.count)
            var dots: [Dot] = []
            dots.reserveCapacity(count)
            try readHeads(count, at: &cursor, context) { (dot, _, _) in dots.append(dot) }
            return CausalSummary(context: context, liveDots: dots)
        }
    }

    /// The digest of an encoded object, from its bytes where they lie. No allocation.
    public static func digest(ofEncoded encoded: ByteBuffer) throws(ObjectCodecError) -> UInt64 {
        try encoded.parse { (cursor) throws(EncodingFault) in
            _ = try cursor.version(newest: formatVersion)
            let entries = try cursor.count(.entryCount, eachAtLeast: ByteWriter.leastDotSize)
            var (again, sum, last) = (cursor, 0 as UInt64, nil as Dot?)
            for _ in 0 ..< entries {
                let dot = try cursor.entry(behind: last)
                (sum, last) = (CausalDigest.hash(entry: dot, behind: sum), dot)
            }
            var passed = 0
            try readHeads(headCount(at: &cursor, entries: entries), at: &cursor, entries: entries) {
                (place) throws(EncodingFault) in
                if place == entries - 1, let last { return last }
                for _ in passed ..< place { _ = try again.dot() }
                passed = place + 1
                return try again.dot()
            } _: { (dot, _, _) in
                sum ^= CausalDigest.hash(liveDot: dot)
            }
            return sum
        }
    }

    /// The context of an encoded object. The rest is checked, and not built.
    package static func context(ofEncoded encoded: ByteBuffer) throws(ObjectCodecError) -> VersionVector {
        try encoded.parse { (cursor) throws(EncodingFault) in
            let context = try cursor.objectContext()
            try readHeads(headCount(at: &cursor, entries: context.count), at: &cursor, context) { (_, _, _) in }
            return context
        }
    }

    private static func object(
        from cursor: inout ByteCursor, of buffer: ByteBuffer
    ) throws(EncodingFault) -> CausalObject {
        let context = try cursor.objectContext()
        if let (entry, length) = cursor.soleHead(among: context.count) {
            guard let payload = buffer.getSlice(at: buffer.readerIndex + cursor.position, length: length) else {
                throw .truncated(.payload, offset: cursor.position)
            }
            cursor.skip(length)
            let sibling = Sibling(dot: context.dot(at: entry), payload: payload)
            return CausalObject(context: context, sole: sibling)
        }
        let count = try headCount(at: &cursor, entries: context.count)
        var siblings: [Sibling] = []
        siblings.reserveCapacity(count)
        try readHeads(count, at: &cursor, context) { (dot, offset, length) in
            siblings.append(Sibling(dot: dot, payload: buffer.slice(offset ..< offset &+ length)))
        }
        return CausalObject(context: context, siblings: siblings)
    }
}

/// Writes the heads of an object, whose dots must ascend and be covered by its context.
struct HeadEncoder {
    private var entry = -1
    private var last = Dot(absent: ())

    init() {}

    /// Writes what stands before the heads.
    @inline(__always)
    init(writingStartOf context: borrowing VersionVector, siblings: Int, into writer: inout ByteWriter) {
        writer.byte(CausalObject.formatVersion)
        writer.vector(context)
        writer.varint(UInt64(siblings))
    }

    /// Of the head and its payload.
    @inline(__always)
    mutating func size(of dot: Dot, length: Int, in context: borrowing VersionVector) -> Int {
        advance(to: dot, in: context)
        return varintSize(UInt64(entry)) + varintSize(last.counter - dot.counter) + varintSize(UInt64(length)) + length
    }

    @inline(__always)
    mutating func write(_ dot: Dot, length: Int, in context: borrowing VersionVector, into writer: inout ByteWriter) {
        advance(to: dot, in: context)
        writer.varint(UInt64(entry))
        writer.varint(last.counter - dot.counter)
        writer.varint(UInt64(length))
    }

    @inline(__always)
    private mutating func advance(to dot: Dot, in context: borrowing VersionVector) {
        while entry < 0 || last.replica != dot.replica {
            entry += 1
            last = context.dot(at: entry)
        }
    }
}

extension CausalObject {
    /// How many heads follow.
    static func headCount(
        at cursor: inout ByteCursor, entries: Int
    ) throws(EncodingFault) -> Int {
        let place = cursor.position
        // An entry, a distance and a length of one byte each.
        let count = try cursor.count(.siblingCount, eachAtLeast: 3)
        if count > 0, entries == 0 {
            throw .outOfRange(.siblingCount, value: UInt64(count), allowed: 0 ... 0, offset: place)
        }
        return count
    }

    /// Reads the heads at the cursor, and moves it behind the payloads. `body` gets each live dot and where its payload lies, from the
    /// cursor's first byte; what it was given counts only where nothing is thrown.
    @inline(__always)
    static func readHeads(
        _ count: Int, at cursor: inout ByteCursor, _ context: VersionVector,
        _ body: (_ dot: Dot, _ offset: Int, _ length: Int) throws(EncodingFault) -> Void
    ) throws(EncodingFault) {
        try readHeads(count, at: &cursor, entries: context.count, lastDot: { context.dot(at: $0) }, body)
    }

    /// - Parameter lastDot: the context's entry at a place. The places that it is asked for ascend strictly.
    @inline(__always)
    private static func readHeads(
        _ count: Int, at cursor: inout ByteCursor, entries: Int, lastDot: (Int) throws(EncodingFault) -> Dot,
        _ body: (_ dot: Dot, _ offset: Int, _ length: Int) throws(EncodingFault) -> Void
    ) throws(EncodingFault) {
        if count == 0 { return }
        // Where heads are missing, reading them says so below.
        var payload = cursor.end(ofVarints: 3 * count)
        var (entry, last, previous) = (-1, Dot(absent: ()), 0 as UInt64)
        for _ in 0 ..< count {
            let start = cursor.position
            let next = Int(try cursor.varint(.siblingEntry, in: 0 ... UInt64(entries - 1)))
            guard next >= entry else { throw .unordered(.siblingEntry, offset: start) }
            if next > entry { (entry, last, previous) = (next, try lastDot(next), 0) }
            let distance = try cursor.varint(.siblingDistance, in: 0 ... last.counter - 1)
            let length = try cursor.varint(.payloadLength)
            let counter = last.counter - distance
            guard counter > previous else { throw .unordered(.siblingEntry, offset: start) }
            guard length <= UInt64(cursor.bytes.count - payload) else {
                throw .truncated(.payload, offset: cursor.position)
            }
            previous = counter
            try body(Dot(last.replica, counter), payload, Int(length))
            payload += Int(length)
        }
        cursor.skip(payload - cursor.position)
    }
}

extension ByteCursor {
    /// What every object begins with.
    @inline(__always)
    mutating func objectContext() throws(EncodingFault) -> VersionVector {
        _ = try version(newest: CausalObject.formatVersion)
        return try vector()
    }

    /// The count of siblings and the head of the only one, where that is the last event of its replica: three bytes and a length, which
    /// need one look. Nil, and nothing read, where it is otherwise or anything is wrong.
    @inline(__always)
    mutating func soleHead(among entries: Int) -> (entry: Int, length: Int)? {
        var ahead = self
        guard let count = try? ahead.byte(.siblingCount), count == 1, let entry = try? ahead.byte(.siblingEntry),
            Int(entry) < min(entries, 0x80), let distance = try? ahead.byte(.siblingDistance), distance == 0,
            let length = try? ahead.varint(.payloadLength), length <= UInt64(ahead.remaining)
        else { return nil }
        self = ahead
        return (Int(entry), Int(length))
    }
}

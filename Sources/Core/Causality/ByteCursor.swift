// Reading and writing of raw bytes for this module's codecs: strict and canonical on the way in, exactly sized on the
// way out. A ByteBuffer checks capacity and uniqueness at each byte; here that is done once per value.

import CoteriePrimitives

extension UnsafeRawBufferPointer {
    /// A dot where it lies; `place` goes behind it. Nil where it is cut off or malformed.
    package func dot(at place: inout Int) -> Dot? {
        var cursor = ByteCursor(Self(rebasing: self[place...]))
        defer { place += cursor.position }
        return try? cursor.dot()
    }

    /// Nil unless the bytes are one dot and nothing else.
    package var wholeDot: Dot? {
        var cursor = ByteCursor(self)
        guard let dot = try? cursor.dot(), cursor.remaining == 0 else { return nil }
        return dot
    }

    /// The same of a vector.
    package var wholeVector: VersionVector? {
        var cursor = ByteCursor(self)
        guard let vector = try? cursor.vector(), cursor.remaining == 0 else { return nil }
        return vector
    }
}

/// A strict reader over borrowed bytes. Each value has one encoding, everything else is a fault.
struct ByteCursor {
    let bytes: UnsafeRawBufferPointer
    private(set) var position = 0

    init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    var remaining: Int { bytes.count &- position }

    mutating func byte(_ field: EncodingFault.Field) throws(EncodingFault) -> UInt8 {
        guard position < bytes.count else { throw .truncated(field, offset: position) }
        defer { position += 1 }
        return bytes[position]
    }

    /// A varint in its shortest form. Most have one byte.
    @inline(__always)
    mutating func varint(_ field: EncodingFault.Field) throws(EncodingFault) -> UInt64 {
        if position < bytes.count, bytes[position] < 0x80 {
            position &+= 1
            return UInt64(bytes[position &- 1])
        }
        if position &+ 1 < bytes.count, bytes[position &+ 1] &- 1 < 0x7f {
            position &+= 2
            return UInt64(bytes[position &- 2] & 0x7f) | UInt64(bytes[position &- 1]) << 7
        }
        var rest = self
        defer { position = rest.position }
        return try rest.longVarint(field)
    }

    @inline(never)
    private mutating func longVarint(_ field: EncodingFault.Field) throws(EncodingFault) -> UInt64 {
        let start = position
        var value = UInt64(try byte(field)) & 0x7f
        var shift: UInt64 = 7
        while true {
            let next = try byte(field)
            if shift == 63, next > 1 { throw .malformedInteger(field, offset: start) }
            value |= UInt64(next & 0x7f) << shift
            if next < 0x80 {
                if next == 0 { throw .malformedInteger(field, offset: start) }
                return value
            }
            shift += 7
        }
    }

    @inline(__always)
    mutating func varint(
        _ field: EncodingFault.Field, in allowed: ClosedRange<UInt64>
    ) throws(EncodingFault) -> UInt64 {
        let start = position
        let value = try varint(field)
        guard allowed.contains(value) else {
            throw .outOfRange(field, value: value, allowed: allowed, offset: start)
        }
        return value
    }

    /// A count of elements of at least `size` bytes each: never more than the bytes behind it can hold, so that it is
    /// safe to reserve memory by it.
    @inline(__always)
    mutating func count(_ field: EncodingFault.Field, eachAtLeast size: Int) throws(EncodingFault) -> Int {
        let start = position
        let count = try varint(field)
        let possible = remaining / size
        guard count <= UInt64(possible) else {
            throw .countTooLarge(field, count: count, possible: possible, offset: start)
        }
        return Int(count)
    }

    @inline(__always)
    mutating func replica() throws(EncodingFault) -> ReplicaID {
        let member = try varint(.member, in: 0 ... UInt64(UInt32.max))
        guard remaining >= 8 else { throw .truncated(.nonce, offset: position) }
        let nonce = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: position, as: UInt64.self))
        position &+= 8
        let sub = try varint(.sub, in: 0 ... UInt64(UInt32.max))
        return ReplicaID(
            member: MemberNumber(UInt32(member)), incarnation: Incarnation(nonce: nonce, sub: UInt32(sub)))
    }

    @inline(__always)
    mutating func dot() throws(EncodingFault) -> Dot {
        let replica = try replica()
        return Dot(replica, try varint(.counter, in: 1 ... Dot.maximumCounter))
    }

    mutating func vector() throws(EncodingFault) -> VersionVector {
        let count = try count(.entryCount, eachAtLeast: ByteWriter.leastDotSize)
        // On a copy, whose position stays in a register.
        var (cursor, last) = (self, nil as Dot?)
        defer { self = cursor }
        return try VersionVector(count: count) { () throws(EncodingFault) in
            let dot = try cursor.entry(behind: last)
            last = dot
            return dot
        }
    }

    /// A vector's next entry.
    @inline(__always)
    mutating func entry(behind previous: Dot?) throws(EncodingFault) -> Dot {
        let start = position
        let dot = try dot()
        if let previous, !(previous.replica < dot.replica) { throw .unordered(.entryCount, offset: start) }
        return dot
    }

    /// The format version: 1 to `newest`.
    mutating func version(newest: UInt8) throws(EncodingFault) -> UInt8 {
        let version = try byte(.version)
        guard version >= 1, version <= newest else { throw .unknownVersion(version, newest: newest) }
        return version
    }

    /// Passes over bytes that are known to be there.
    mutating func skip(_ count: Int) {
        precondition(count >= 0 && count <= remaining, "cannot skip \(count) of \(remaining) bytes")
        position += count
    }

    /// Where so many varints end; the end of the bytes, where there are fewer.
    func end(ofVarints count: Int) -> Int {
        var (end, left) = (position, count)
        while left >= 8, bytes.count - end >= 8 {
            // A varint ends with the byte that has no highest bit.
            let others = bytes.loadUnaligned(fromByteOffset: end, as: UInt64.self) & 0x8080_8080_8080_8080
            left -= 8 - others.nonzeroBitCount
            end += 8
        }
        while left > 0, end < bytes.count {
            if bytes[end] < 0x80 { left -= 1 }
            end += 1
        }
        return end
    }

    func expectEnd() throws(EncodingFault) {
        if remaining > 0 { throw .trailingBytes(remaining) }
    }
}

extension ByteWriter {
    /// Member, nonce, sub-number and counter of one byte each but for the nonce's eight.
    static let leastDotSize = 11
    public static var mostDotSize: Int { 27 }

    @inline(__always)
    mutating func replica(_ replica: ReplicaID) {
        varint(UInt64(replica.member.rawValue))
        integer(replica.incarnation.nonce)
        varint(UInt64(replica.incarnation.sub))
    }

    /// At most `mostDotSize` bytes.
    public mutating func dot(_ dot: Dot) {
        replica(dot.replica)
        varint(dot.counter)
    }

    /// `size(_:)` bytes.
    public mutating func vector(_ vector: VersionVector) {
        varint(UInt64(vector.count))
        for position in 0 ..< vector.count { dot(vector.dot(at: position)) }
    }

    static func size(_ replica: ReplicaID) -> Int {
        varintSize(UInt64(replica.member.rawValue)) + 8 + varintSize(UInt64(replica.incarnation.sub))
    }

    static func size(_ dot: Dot) -> Int { size(dot.replica) + varintSize(dot.counter) }

    /// How many bytes the vector takes.
    public static func size(_ vector: VersionVector) -> Int {
        var sum = varintSize(UInt64(vector.count))
        for position in 0 ..< vector.count { sum += size(vector.dot(at: position)) }
        return sum
    }
}

// Reading protocol buffers' wire format: field by field, each at most once, nothing taken on trust.

import NIOCore

/// Walks over the fields of a message. Field values that are bytes share the input's storage.
public struct ProtobufReader {
    /// Never changed, and so its memory stays where and as it is while this is held.
    @usableFromInline let bytes: ByteBuffer
    /// Its readable bytes.
    @usableFromInline let raw: UnsafeRawBufferPointer
    /// What of them is read, and where the message ends.
    @usableFromInline var position = 0
    @usableFromInline var end: Int
    /// Of the field that `next` came to: its number times eight, and its wire type.
    @usableFromInline var tag = 0
    /// What stands right behind the tag: a varint's value, or the length of what is delimited by one, or of a group.
    @usableFromInline var number: UInt64 = 0

    @inlinable public init(_ bytes: consuming ByteBuffer) {
        raw = bytes.withUnsafeReadableBytesWithStorageManagement { raw, _ in raw }
        end = raw.count
        self.bytes = bytes
    }

    /// The number of the field that `next` came to.
    @inlinable public var field: Int { tag >> 3 }

    /// Goes to the next field; false at the end of the message. Each field must be read or skipped before.
    @inlinable @inline(__always)
    public mutating func next() throws(ProtobufError) -> Bool {
        defer { extendLifetime(bytes) }
        guard position < end else { return false }
        if !readShort() { try readLong() }
        return true
    }

    /// Most fields have a tag of one byte and a number of one byte behind it, which takes one look. False, and nothing read, where it
    /// is otherwise.
    @inlinable @inline(__always)
    mutating func readShort() -> Bool {
        guard position &+ 2 <= end else { return false }
        let head = Int(raw.loadUnaligned(fromByteOffset: position, as: UInt16.self).littleEndian)
        // Neither byte goes on, the type is 0 or 2, and the field has a number.
        guard head & 0x8085 == 0, head & 0x78 != 0 else { return false }
        tag = head & 0x7f
        number = UInt64(head >> 8)
        position &+= 2
        return true
    }

    @usableFromInline @inline(never)
    mutating func readLong() throws(ProtobufError) {
        if readWord() { return }
        var place = position
        guard let next = varint(at: &place) else { throw .truncated(field: field) }
        guard next >> 3 > 0, next >> 3 < 1 << 29 else { throw .badTag(next) }
        if next & 7 == Self.startGroup {
            number = UInt64(try endOfGroup(next >> 3, from: place) - place)
            (tag, position) = (Int(next), place)
            return
        }
        guard let type = ProtobufWireType(rawValue: UInt8(next & 7)) else { throw .badTag(next) }
        if type == .varint || type == .lengthDelimited {
            guard let value = varint(at: &place) else { throw .truncated(field: Int(next >> 3)) }
            number = value
        }
        tag = Int(next)
        position = place
    }

    /// The wire types around a group. No schema here has groups, but an unknown field may be one.
    private static let startGroup: UInt64 = 3, endGroup: UInt64 = 4
    /// The limit of Google's decoders.
    private static let maxGroupDepth = 100

    /// Where the group ends whose fields begin at `start`: behind its end tag.
    private func endOfGroup(_ field: UInt64, from start: Int) throws(ProtobufError) -> Int {
        var inner = self
        inner.position = start
        var open = [field]
        while let innermost = open.last {
            var place = inner.position
            guard let next = varint(at: &place) else { throw .truncated(field: Int(field)) }
            if next == innermost << 3 | Self.endGroup {
                open.removeLast()
                inner.position = place
            } else if next & 7 == Self.startGroup {
                guard open.count < Self.maxGroupDepth else { throw .badTag(next) }
                open.append(next >> 3)
                inner.position = place
            } else {
                try inner.readLong()
                try inner.skip()
            }
        }
        return inner.position
    }

    /// A tag of one byte, with its varint if that has up to eight: at once, not byte by byte. False, and nothing read, of all others.
    @inline(__always)
    private mutating func readWord() -> Bool {
        let (head, start) = (Int(raw[position]), position &+ 1)
        guard head < 0x80, head >= 8 else { return false }
        if head & 7 == Int(ProtobufWireType.fixed64.rawValue) {
            (tag, position) = (head, start)
            return true
        }
        // The types 0 and 2 have a varint.
        guard head & 5 == 0, start < end, raw.count >= 8 else { return false }
        // Near the end of the bytes their last eight are loaded, and zeros move in behind.
        let from = min(start, raw.count &- 8)
        let word = raw.loadUnaligned(fromByteOffset: from, as: UInt64.self).littleEndian &>> (8 &* (start &- from))
        let lasts = ~word & 0x8080_8080_8080_8080
        let length = lasts.trailingZeroBitCount / 8 &+ 1
        guard lasts != 0, length <= end &- start else { return false }
        // Groups of seven bits move together: two, four, eight.
        var bits = word & (lasts ^ (lasts &- 1))
        bits = bits & 0x007f_007f_007f_007f | (bits & 0x7f00_7f00_7f00_7f00) >> 1
        bits = bits & 0x0000_3fff_0000_3fff | (bits & 0x3fff_0000_3fff_0000) >> 2
        (tag, number, position) = (head, bits & 0x0fff_ffff | (bits >> 32) << 28, start &+ length)
        return true
    }

    /// Nil where it is cut off or does not fit 64 bits.
    @inline(__always)
    private func varint(at place: inout Int) -> UInt64? {
        UnsafeRawBufferPointer(start: raw.baseAddress, count: end).varint(at: &place)
    }

    @inlinable @inline(__always)
    func expect(_ type: ProtobufWireType) throws(ProtobufError) {
        guard tag & 7 == Int(type.rawValue) else { throw .wrongWireType(field: field) }
    }

    @inlinable public mutating func varint() throws(ProtobufError) -> UInt64 {
        try expect(.varint)
        return number
    }

    @inlinable public mutating func bool() throws(ProtobufError) -> Bool { try varint() != 0 }

    /// A varint that must fit the type.
    @inlinable public mutating func integer<T: FixedWidthInteger>(_: T.Type = T.self) throws(ProtobufError) -> T {
        guard let value = T(exactly: try varint()) else { throw .valueOutOfRange(field: field) }
        return value
    }

    /// A signed number as `writeField(_:zigzag:)` writes it.
    @inlinable public mutating func zigzag() throws(ProtobufError) -> Int64 { Int64(zigzag: try varint()) }

    /// A varint that must be the raw value of a case.
    @inlinable public mutating func choice<T: RawRepresentable>(
        _: T.Type = T.self
    ) throws(ProtobufError) -> T where T.RawValue: FixedWidthInteger {
        guard let choice = T(rawValue: try integer()) else { throw .valueOutOfRange(field: field) }
        return choice
    }

    @inlinable public mutating func fixed64() throws(ProtobufError) -> UInt64 {
        defer { extendLifetime(bytes) }
        try expect(.fixed64)
        return raw.loadUnaligned(fromByteOffset: try pass(8).lowerBound, as: UInt64.self).littleEndian
    }

    /// The bytes of a field, as a slice of the input.
    public mutating func slice() throws(ProtobufError) -> ByteBuffer {
        let range = try passDelimited()
        guard let value = bytes.getSlice(at: bytes.readerIndex + range.lowerBound, length: range.count) else {
            throw .truncated(field: field)
        }
        return value
    }

    /// Shows `body` the bytes of a field where they lie.
    @inlinable @inline(__always)
    package mutating func withBytes<T>(_ body: (UnsafeRawBufferPointer) -> T) throws(ProtobufError) -> T {
        defer { extendLifetime(bytes) }
        return body(raw[in: try passDelimited()])
    }

    /// The bytes of the message that have not been read, as a slice of the input.
    package var unread: ByteBuffer {
        var rest = bytes
        rest.moveWriterIndex(to: bytes.readerIndex + end)
        rest.moveReaderIndex(forwardBy: position)
        return rest
    }

    /// The numbers of a packed fixed64 field.
    public mutating func packed() throws(ProtobufError) -> [UInt64] {
        let range = try passDelimited()
        guard range.count.isMultiple(of: 8) else { throw .malformedValue(field: field) }
        return bytes.withUnsafeReadableBytes { raw in
            (0 ..< range.count / 8).map {
                raw.loadUnaligned(fromByteOffset: range.lowerBound + 8 * $0, as: UInt64.self).littleEndian
            }
        }
    }

    public mutating func string() throws(ProtobufError) -> String {
        let range = try passDelimited()
        let text = bytes.withUnsafeReadableBytes { raw in
            raw[range].allSatisfy { $0 < 0x80 }
                ? String(decoding: raw[range], as: UTF8.self) : String(validating: raw[range], as: UTF8.self)
        }
        guard let text else { throw .badUTF8(field: field) }
        return text
    }

    /// A reader over a nested message.
    public mutating func message() throws(ProtobufError) -> ProtobufReader {
        let range = try passDelimited()
        var inner = self
        (inner.position, inner.end, inner.tag) = (range.lowerBound, range.upperBound, 0)
        return inner
    }

    /// The same without a second reader, whose reference would have to be counted: this one ends with the nested message while `read`
    /// has it, and then goes on behind it.
    @inlinable @inline(__always)
    public mutating func message<T>(
        _ read: (inout ProtobufReader) throws(ProtobufError) -> T
    ) throws(ProtobufError) -> T {
        let range = try passDelimited()
        let outer = (position, end, tag)
        defer { (position, end, tag) = outer }
        (position, end, tag) = (range.lowerBound, range.upperBound, 0)
        return try read(&self)
    }

    /// Passes over the field.
    public mutating func skip() throws(ProtobufError) {
        let length: UInt64 =
            switch ProtobufWireType(rawValue: UInt8(tag & 7)) {
            case .varint: 0
            case .fixed64: 8
            case .lengthDelimited, nil: number  // nil: a group
            case .fixed32: 4
            }
        _ = try pass(length)
    }

    @inlinable @inline(__always)
    mutating func passDelimited() throws(ProtobufError) -> Range<Int> {
        try expect(.lengthDelimited)
        return try pass(number)
    }

    /// Goes on by so many bytes, and tells where they lie.
    @inlinable @inline(__always)
    mutating func pass(_ length: UInt64) throws(ProtobufError) -> Range<Int> {
        let start = position
        guard length <= UInt64(end &- start) else { throw .truncated(field: field) }
        position &+= Int(truncatingIfNeeded: length)
        return Range(uncheckedBounds: (start, position))
    }
}

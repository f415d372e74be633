// Reading protocol buffers' wire format: field by field, each at most once, nothing taken on trust.

import NIOCore

/// Walks over the fields of a message. Field values that are bytes share the input's storage.
public struct ProtobufReader {
    /// Never changed, and so its memory stays where and as it is while this is held.
    @usableFromInline let bytes: ByteBuffer
    /// Its readable bytes up to the end of the message.
    @usableFromInline var raw: UnsafeRawBufferPointer
    /// What of them is read.
    @usableFromInline var position = 0
    /// The number of the field that `next` came to.
    @inlinable public var field: Int { fieldNumber }
    @usableFromInline var fieldNumber = 0
    @usableFromInline var type = ProtobufWireType.varint
    /// What stands right behind the tag: a varint's value, or the length of what is delimited by one.
    @usableFromInline var number: UInt64 = 0

    public init(_ bytes: ByteBuffer) {
        self.bytes = bytes
        raw = bytes.withUnsafeReadableBytesWithStorageManagement { raw, _ in raw }
    }

    /// Goes to the next field; false at the end of the message. Each field must be read or skipped before.
    @inlinable @inline(__always)
    public mutating func next() throws(ProtobufError) -> Bool {
        defer { extendLifetime(bytes) }
        guard position < raw.count else { return false }
        if !readShort() { try readLong() }
        return true
    }

    @usableFromInline @inline(never)
    mutating func readLong() throws(ProtobufError) {
        let head = try FieldHead(raw, at: position, after: field)
        fieldNumber = head.field
        type = head.type
        number = head.number
        position = head.end
    }

    /// Most fields have a tag of one byte and a number of one byte behind it, which takes one look. False, and nothing read, where it
    /// is otherwise.
    @inlinable @inline(__always)
    mutating func readShort() -> Bool {
        let start = position
        guard start &+ 2 <= raw.count else { return false }
        let head = raw.loadUnaligned(fromByteOffset: start, as: UInt16.self).littleEndian
        // Neither byte goes on, the type is 0 or 2, and the field has a number.
        guard head & 0x8085 == 0, head & 0x78 != 0 else { return false }
        fieldNumber = Int(head >> 3 & 0xf)
        type = head & 2 == 0 ? .varint : .lengthDelimited
        number = UInt64(head >> 8)
        position = start &+ 2
        return true
    }

    @inlinable public mutating func varint() throws(ProtobufError) -> UInt64 {
        guard type == .varint else { throw .wrongWireType(field: field) }
        return number
    }

    @inlinable public mutating func bool() throws(ProtobufError) -> Bool { try varint() != 0 }

    /// A varint that must fit the type.
    @inlinable public mutating func integer<T: FixedWidthInteger>(_: T.Type = T.self) throws(ProtobufError) -> T {
        guard let value = T(exactly: try varint()) else { throw .valueOutOfRange(field: field) }
        return value
    }

    /// A signed number as `writeField(_:zigzag:)` writes it.
    @inlinable public mutating func zigzag() throws(ProtobufError) -> Int64 {
        let value = try varint()
        return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
    }

    /// A varint that must be the raw value of a case.
    @inlinable public mutating func choice<T: RawRepresentable>(
        _: T.Type = T.self
    ) throws(ProtobufError) -> T where T.RawValue: FixedWidthInteger {
        guard let choice = T(rawValue: try integer()) else { throw .valueOutOfRange(field: field) }
        return choice
    }

    public mutating func fixed64() throws(ProtobufError) -> UInt64 {
        defer { extendLifetime(bytes) }
        guard type == .fixed64 else { throw .wrongWireType(field: field) }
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
        inner.raw = UnsafeRawBufferPointer(start: raw.baseAddress, count: range.upperBound)
        (inner.position, inner.fieldNumber) = (range.lowerBound, 0)
        return inner
    }

    /// Passes over the field.
    public mutating func skip() throws(ProtobufError) {
        let length: UInt64 =
            switch type {
            case .varint: 0
            case .fixed64: 8
            case .lengthDelimited: number
            case .fixed32: 4
            }
        _ = try pass(length)
    }

    @inline(__always)
    private mutating func passDelimited() throws(ProtobufError) -> Range<Int> {
        guard type == .lengthDelimited else { throw .wrongWireType(field: field) }
        return try pass(number)
    }

    /// Goes on by so many bytes, and tells where they lie.
    @inline(__always)
    private mutating func pass(_ length: UInt64) throws(ProtobufError) -> Range<Int> {
        guard length <= UInt64(raw.count - position) else { throw .truncated(field: field) }
        defer { position += Int(length) }
        return position ..< position + Int(length)
    }
}

/// A tag, and the varint behind it where its type has one.
private struct FieldHead {
    let field: Int
    let type: ProtobufWireType
    let number: UInt64
    /// Where it ends.
    let end: Int

    init(_ raw: UnsafeRawBufferPointer, at start: Int, after previous: Int) throws(ProtobufError) {
        var position = start
        guard let tag = Self.varint(raw, &position) else { throw .truncated(field: previous) }
        guard let type = ProtobufWireType(rawValue: UInt8(tag & 7)), tag >> 3 > 0, tag >> 3 < 1 << 29 else {
            throw .badTag(tag)
        }
        field = Int(tag >> 3)
        self.type = type
        if type == .varint || type == .lengthDelimited {
            guard let number = Self.varint(raw, &position) else { throw .truncated(field: field) }
            self.number = number
        } else {
            number = 0
        }
        end = position
    }

    /// Nil where it is cut off or does not fit 64 bits.
    @inline(__always)
    private static func varint(_ raw: UnsafeRawBufferPointer, _ position: inout Int) -> UInt64? {
        guard position < raw.count else { return nil }
        let first = raw[position]
        position += 1
        if first < 0x80 { return UInt64(first) }
        var value = UInt64(first & 0x7f)
        var shift: UInt64 = 7
        while position < raw.count {
            let byte = raw[position]
            position &+= 1
            if shift == 63, byte > 1 { return nil }
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift &+= 7
            if shift > 63 { return nil }
        }
        return nil
    }
}

// Stores, fetches and context queries travel as rows of one shape. A sender writes a row where it makes it, and a receiver reads the row
// where it lies, so that no array of decoded parts exists on either side. Numbers are little-endian.
//
//     row := length of the row (4 bytes), length of the key (4), exchange (8), partition (2), n (1), flags (1), key, rest
//
// What must hold: **a `KeyRows` has only whole rows with well-formed keys.** A peer's bytes are checked once, when they are decoded.

import CoteriePrimitives
import NIOCore

/// One row. Its ranges lie within the bytes of all rows.
@usableFromInline package struct KeyRow {
    @usableFromInline static var headBytes: Int { 20 }

    @usableFromInline package let exchange: UInt64
    @usableFromInline package let group: Group
    @usableFromInline let flags: UInt8
    @usableFromInline package let key: Range<Int>
    @usableFromInline let end: Int

    /// The head must be there.
    @inlinable @inline(__always)
    init(at start: Int, of raw: UnsafeRawBufferPointer) {
        let keyStart = start &+ Self.headBytes
        key = Range(uncheckedBounds: (keyStart, keyStart &+ Int(raw.little(at: start &+ 4, as: UInt32.self))))
        end = start &+ Int(raw.little(at: start, as: UInt32.self))
        exchange = raw.little(at: start &+ 8)
        group = Group(partition: PartitionIndex(raw.little(at: start &+ 16)), n: raw[start &+ 18])
        flags = raw[start &+ 19]
    }

    func has(flag: UInt8) -> Bool { flags & flag != 0 }
}

/// Rows for one peer.
@usableFromInline package struct KeyRows: Hashable, Sendable, Sequence {
    @usableFromInline package private(set) var bytes: ByteBuffer
    package private(set) var count = 0

    /// - Parameter capacity: the bytes that are expected.
    package init(capacity: Int = 0) { bytes = ByteBuffer(capacity: capacity) }

    /// - Parameter check: throws if the rest of a row is malformed.
    @inline(__always)
    init(
        checking bytes: ByteBuffer, _ check: (KeyRow, UnsafeRawBufferPointer) throws(ProtobufError) -> Void
    ) throws(ProtobufError) {
        self.bytes = bytes
        count = try bytes.withUnsafeReadableBytes { (raw) throws(ProtobufError) in
            var (count, start) = (0, 0)
            while start < raw.count {
                guard raw.count &- start >= KeyRow.headBytes else { throw .truncated(field: Self.field) }
                let row = KeyRow(at: start, of: raw)
                guard row.key.upperBound <= row.end, row.end <= raw.count else { throw .truncated(field: Self.field) }
                guard row.group.n > 0, ObjectKey.isOne(raw[in: row.key]) else { throw Self.malformed }
                try check(row, raw)
                (count, start) = (count &+ 1, row.end)
            }
            return count
        }
    }

    /// In a message, whose first field is the epoch.
    static let field = 2
    static var malformed: ProtobufError { .malformedValue(field: field) }

    /// - Parameter row: writes one row of at most so many bytes.
    @inline(__always)
    mutating func append(atMost size: Int, _ row: (inout ByteWriter) -> Void) {
        count += 1
        bytes.write(atMost: size, row)
    }

    /// The key shares the memory of the rows.
    @inlinable @inline(__always)
    package func key(of row: KeyRow) -> ObjectKey { ObjectKey(checked: bytes.slice(row.key)) }

    @usableFromInline package struct Iterator: IteratorProtocol {
        @usableFromInline let bytes: ByteBuffer
        @usableFromInline var start = 0

        @inlinable init(_ bytes: ByteBuffer) { self.bytes = bytes }

        @inlinable @inline(__always)
        package mutating func next() -> KeyRow? {
            guard start < bytes.readableBytes else { return nil }
            let row = bytes.withUnsafeReadableBytes { [start] in KeyRow(at: start, of: $0) }
            start = row.end
            return row
        }
    }

    @inlinable package func makeIterator() -> Iterator { Iterator(bytes) }

    /// The row of a message that must have exactly one.
    func sole() throws(ProtobufError) -> KeyRow {
        guard count > 0 else { throw .missingField(Self.field) }
        guard count == 1 else { throw Self.malformed }
        return bytes.withUnsafeReadableBytes { KeyRow(at: 0, of: $0) }
    }

    func encode(under epoch: Epoch, into out: inout ByteBuffer) {
        out.write(atMost: 40 + bytes.readableBytes) {
            $0.field(1, varint: epoch.rawValue)
            if count > 0 { $0.present(Self.field, bytes: bytes) }
        }
    }
}

extension ByteWriter {
    @inline(__always)
    mutating func row(
        _ exchange: UInt64, _ group: Group, _ key: ObjectKey, flags: UInt8 = 0,
        rest: (inout ByteWriter) -> Void = { _ in }
    ) {
        let (start, length) = (count, room(4))
        integer(UInt32(key.bytes.readableBytes), .little)
        integer(exchange, .little)
        integer(UInt32(group.partition.rawValue) | UInt32(group.n) << 16 | UInt32(flags) << 24, .little)
        raw(key.bytes)
        rest(&self)
        length.storeBytes(of: UInt32(count - start).littleEndian, as: UInt32.self)
    }
}

extension UnsafeRawBufferPointer {
    @inlinable @inline(__always)
    func little<T: FixedWidthInteger & BitwiseCopyable>(at place: Int, as _: T.Type = T.self) -> T {
        T(littleEndian: loadUnaligned(fromByteOffset: place, as: T.self))
    }
}

/// Reads the rest of a row.
struct RowReader {
    private let raw: UnsafeRawBufferPointer
    /// What is not read yet.
    private(set) var rest: Range<Int>

    @inline(__always)
    init(_ row: KeyRow, _ raw: UnsafeRawBufferPointer) {
        (self.raw, rest) = (raw, Range(uncheckedBounds: (row.key.upperBound, row.end)))
    }

    @inline(__always)
    mutating func take<T: FixedWidthInteger & BitwiseCopyable>(_: T.Type = T.self) throws(ProtobufError) -> T {
        let (start, end) = (rest.lowerBound, rest.lowerBound &+ MemoryLayout<T>.size)
        guard end <= rest.upperBound else { throw .truncated(field: KeyRows.field) }
        rest = Range(uncheckedBounds: (end, rest.upperBound))
        return raw.little(at: start)
    }
}

extension ProtobufReader {
    /// The fields of a message of rows. The rows are not checked.
    consuming func rows() throws(ProtobufError) -> (epoch: Epoch, bytes: ByteBuffer, exchange: UInt64) {
        var (epoch, bytes, exchange) = (Epoch(0), nil as ByteBuffer?, 0 as UInt64)
        while try next() {
            switch field {
            case 1: epoch = try self.epoch()
            case KeyRows.field: bytes = try slice()
            case 3: exchange = try varint()
            default: try skip()
            }
        }
        return (epoch, bytes ?? ByteBuffer(), exchange)
    }
}

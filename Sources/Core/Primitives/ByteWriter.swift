// Writing into memory that was sized beforehand. A ByteBuffer asks at each write whether it is shared and whether it has room, which
// takes a hundred instructions for one byte; here that is asked once for a whole value.

import NIOCore

/// Appends to borrowed memory. Traps where more is written than room was made for.
public struct ByteWriter {
    @usableFromInline let bytes: UnsafeMutableRawBufferPointer
    @usableFromInline var position = 0

    @inlinable package init(_ bytes: UnsafeMutableRawBufferPointer) { self.bytes = bytes }

    /// How many bytes are written.
    @inlinable public var count: Int { position }

    @inlinable @inline(__always)
    public mutating func byte(_ value: UInt8) { bytes[take(1)] = value }

    /// All bytes of a number.
    @inlinable @inline(__always)
    public mutating func integer<T: FixedWidthInteger & BitwiseCopyable>(_ value: T, _ order: Endianness = .big) {
        let place = take(MemoryLayout<T>.size)
        bytes.storeBytes(of: order == .big ? value.bigEndian : value.littleEndian, toByteOffset: place, as: T.self)
    }

    /// 1 to 10 bytes: seven bits a byte, least significant first.
    @inlinable @inline(__always)
    public mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            byte(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        byte(UInt8(truncatingIfNeeded: rest))
    }

    @inlinable @inline(__always)
    public mutating func raw(_ source: UnsafeRawBufferPointer) {
        let place = take(source.count)
        guard let from = source.baseAddress else { return }
        bytes.baseAddress?.advanced(by: place).copyMemory(from: from, byteCount: source.count)
    }

    /// The readable bytes.
    @inlinable @inline(__always)
    public mutating func raw(_ source: ByteBuffer) { source.withUnsafeReadableBytes { raw($0) } }

    /// The next so many bytes, which the caller fills.
    @inlinable @inline(__always)
    public mutating func room(_ count: Int) -> UnsafeMutableRawBufferPointer {
        let place = take(count)
        return UnsafeMutableRawBufferPointer(start: bytes.baseAddress?.advanced(by: place), count: count)
    }

    /// Where so many bytes go.
    @inlinable @inline(__always)
    mutating func take(_ count: Int) -> Int {
        precondition(count <= bytes.count &- position, "more bytes than room was made for")
        defer { position &+= count }
        return position
    }
}

extension ByteBuffer {
    /// Empty, with room for so many bytes.
    public init(capacity: Int) { self = ByteBufferAllocator().buffer(capacity: capacity) }

    /// A copy of these bytes.
    public init(copying bytes: UnsafeRawBufferPointer) {
        if bytes.isEmpty { self.init() } else { self.init(atMost: bytes.count) { $0.raw(bytes) } }
    }

    /// The same bytes, to be kept for long. A slice keeps alive all that it was cut from, such as a socket's whole buffer: where that is much
    /// more than itself, it is copied.
    public var detached: ByteBuffer {
        storageCapacity <= 2 * readableBytes + 64 ? self : withUnsafeReadableBytes(ByteBuffer.init(copying:))
    }

    /// A part of the readable bytes, which shares their memory. Traps if the range lies outside of them.
    @inlinable @inline(__always)
    package func slice(_ range: Range<Int>) -> ByteBuffer {
        guard let part = getSlice(at: readerIndex &+ range.lowerBound, length: range.upperBound &- range.lowerBound)
        else { preconditionFailure("a slice lies outside of its bytes") }
        return part
    }

    /// What `body` writes, which is at most so many bytes.
    @inlinable @inline(__always)
    public init(atMost size: Int, _ body: (inout ByteWriter) -> Void) {
        self.init(capacity: size)
        write(atMost: size, body)
    }

    /// Appends what `body` writes, which is at most so many bytes.
    @inlinable @inline(__always)
    public mutating func write(atMost size: Int, _ body: (inout ByteWriter) -> Void) {
        if writableBytes < size { reserveCapacity(minimumWritableBytes: size) }
        let start = writerIndex
        let written = withVeryUnsafeMutableBytes { all in
            var writer = ByteWriter(
                UnsafeMutableRawBufferPointer(start: all.baseAddress?.advanced(by: start), count: size))
            body(&writer)
            return writer.position
        }
        moveWriterIndex(forwardBy: written)
    }
}

extension UnsafeRawBufferPointer {
    /// A part, whose places count from its own beginning. Traps where it is none.
    @inlinable @inline(__always)
    package subscript(in range: Range<Int>) -> UnsafeRawBufferPointer {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "a part lies outside of its bytes")
        return Self(start: baseAddress?.advanced(by: range.lowerBound), count: range.upperBound &- range.lowerBound)
    }
}

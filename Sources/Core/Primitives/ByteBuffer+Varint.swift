// Base-128 varints, as protobuf writes them: seven bits a byte, least significant first.

import NIOCore

extension ByteBuffer {
    /// Appends `value` in 1 to 10 bytes.
    public mutating func writeVarint(_ value: UInt64) { write(atMost: varintSize(value)) { $0.varint(value) } }

    /// Takes a varint off the front; nil, and nothing taken, where it is cut off or does not fit 64 bits.
    @inlinable public mutating func readVarint() -> UInt64? {
        var end = 0
        guard let value = withUnsafeReadableBytes({ $0.varint(at: &end) }) else { return nil }
        moveReaderIndex(forwardBy: end)
        return value
    }

    /// Appends a varint length and the bytes.
    public mutating func writeLengthPrefixed(_ bytes: ByteBuffer) {
        let length = UInt64(bytes.readableBytes)
        write(atMost: varintSize(length) + bytes.readableBytes) {
            $0.varint(length)
            $0.raw(bytes)
        }
    }

    /// Takes a varint length and that many bytes, as a slice that shares storage; nil, and nothing taken, where cut off.
    @inlinable public mutating func readLengthPrefixed() -> ByteBuffer? {
        let start = readerIndex
        guard let length = readVarint(), length <= UInt64(readableBytes), let slice = readSlice(length: Int(length))
        else {
            moveReaderIndex(to: start)
            return nil
        }
        return slice
    }
}

extension UnsafeRawBufferPointer {
    /// The varint at `place`, which is moved behind it; nil, and `place` anywhere, where it is cut off or does not fit 64 bits.
    @inlinable @inline(__always)
    public func varint(at place: inout Int) -> UInt64? {
        guard place < count else { return nil }
        var value = UInt64(self[place])
        place += 1
        if value < 0x80 { return value }
        value &= 0x7f
        var shift: UInt64 = 7
        while place < count {
            let byte = self[place]
            place += 1
            if shift == 63, byte > 1 { return nil }
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift &+= 7
        }
        return nil
    }
}

extension Int64 {
    /// What its varint holds, so that small numbers of either sign are short: 0, -1, 1, -2 are 0, 1, 2, 3.
    @inlinable public var zigzag: UInt64 { UInt64(bitPattern: self << 1 ^ self >> 63) }

    /// The inverse.
    @inlinable public init(zigzag: UInt64) { self = Int64(bitPattern: zigzag >> 1) ^ -Int64(bitPattern: zigzag & 1) }
}

/// How many bytes the varint of `value` takes.
@inlinable public func varintSize(_ value: UInt64) -> Int {
    (70 - (value | 1).leadingZeroBitCount) / 7
}

// The order of keys: byte by byte, a prefix first.
// `memcmp` lives in the C library, which pure modules do not import; eight bytes at a time is as fast for short keys.

import NIOCore

/// How many bytes both begin with in common.
@inlinable @inline(__always)
public func commonPrefix(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
    let limit = min(a.count, b.count)
    var length = 0
    while length &+ 8 <= limit {
        let differences =
            a.loadUnaligned(fromByteOffset: length, as: UInt64.self)
            ^ b.loadUnaligned(fromByteOffset: length, as: UInt64.self)
        if differences != 0 { return length &+ UInt64(littleEndian: differences).trailingZeroBitCount / 8 }
        length &+= 8
    }
    while length < limit, a[length] == b[length] { length &+= 1 }
    return length
}

/// Negative, zero or positive as `a` sorts before, equals or sorts behind `b`.
@inlinable @inline(__always)
public func compareBytes(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
    let common = commonPrefix(a, b)
    return common < min(a.count, b.count) ? Int(a[common]) &- Int(b[common]) : a.count &- b.count
}

extension ByteBuffer {
    /// Whether the readable bytes come before those of `other`.
    public func isOrderedBefore(_ other: ByteBuffer) -> Bool {
        withUnsafeReadableBytes { a in other.withUnsafeReadableBytes { compareBytes(a, $0) < 0 } }
    }

    /// Whether the readable bytes begin with those of `prefix`.
    public func starts(with prefix: ByteBuffer) -> Bool {
        withUnsafeReadableBytes { whole in prefix.withUnsafeReadableBytes { commonPrefix(whole, $0) == $0.count } }
    }
}

extension UnsafeRawBufferPointer {
    /// Where the next such byte lies; `count` where there is none. Eight bytes at a time.
    @inlinable @inline(__always)
    package func place(of byte: UInt8, from start: Int) -> Int {
        var place = start
        while place &+ 8 <= count {
            let word =
                loadUnaligned(fromByteOffset: place, as: UInt64.self).littleEndian ^ UInt64(byte)
                &* 0x0101_0101_0101_0101
            // A byte of zero borrows into its highest bit (Mycroft's test, as in strlen).
            let zeros = (word &- 0x0101_0101_0101_0101) & ~word & 0x8080_8080_8080_8080
            if zeros != 0 { return place &+ zeros.trailingZeroBitCount / 8 }
            place &+= 8
        }
        while place < count, self[place] != byte { place &+= 1 }
        return place
    }
}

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

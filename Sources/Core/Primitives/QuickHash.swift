// A hash for tables in memory that are none the worse for keys which were made to collide. The ring has `stableHash`.

/// One folded multiplication for eight bytes, as in wyhash. O(bytes).
@inlinable @inline(__always)
package func quickHash(_ bytes: UnsafeRawBufferPointer, seed: UInt32 = 0) -> UInt64 {
    func mixed(_ bits: UInt64) -> UInt64 {
        let product = bits.multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
        return product.high ^ product.low
    }
    func word(at place: Int) -> UInt64 { bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self).littleEndian }
    var hash = mixed(UInt64(seed) << 32 | UInt64(truncatingIfNeeded: bytes.count))
    var place = 0
    while place &+ 8 < bytes.count {
        hash = mixed(hash ^ word(at: place))
        place &+= 8
    }
    // The last word may lie over the one before.
    let last = bytes.count >= 8 ? word(at: bytes.count &- 8) : bytes.reduce(0) { $0 << 8 | UInt64($1) }
    return mixed(mixed(hash ^ last))
}

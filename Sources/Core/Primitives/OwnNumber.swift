// Numbers as keys of dictionaries. The standard library's hash withstands whoever chooses keys to make them collide, and takes longer
// than all else that a table does. No stranger chooses these.

/// A number that the cluster gives out itself, hashed by one multiplication.
public protocol OwnNumber: RawRepresentable, Hashable where RawValue: FixedWidthInteger {}

extension OwnNumber {
    /// What sets and dictionaries ask.
    @inlinable public func _rawHashValue(seed: Int) -> Int {
        fibonacciHash(UInt64(truncatingIfNeeded: rawValue), seed: seed)
    }
}

/// Knuth, The Art of Computer Programming, volume 3, section 6.4; with the high bits folded down, where tables look.
@inlinable package func fibonacciHash(_ bits: UInt64, seed: Int) -> Int {
    let product = (bits ^ UInt64(truncatingIfNeeded: seed)) &* 0x9e37_79b9_7f4a_7c15
    return Int(truncatingIfNeeded: product ^ product >> 32)
}

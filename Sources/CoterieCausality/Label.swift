// What is noted of each entry of a large object, so that the few that matter to an operation are found without a look at the others.

import CoteriePrimitives
import NIOCore

/// What a payload is found by (`SiblingList.candidates`). It is in memory only: never stored, never sent.
public struct Label: Hashable, Sendable {
    /// A hash of a name. Different names may have the same.
    public struct Name: Hashable, Sendable {
        let bits: UInt32

        /// O(bytes).
        public init(_ bytes: UnsafeRawBufferPointer) { bits = crc32(bytes) << 8 }
        public init(_ bytes: ByteBuffer) { self = bytes.withUnsafeReadableBytes { Name($0) } }
    }

    private let bits: UInt32

    /// - Parameter kinds: eight flags, which mean what the type likes.
    public init(kinds: UInt8, name: Name? = nil) { bits = (name?.bits ?? 0) | UInt32(kinds) }

    public var kinds: UInt8 { UInt8(truncatingIfNeeded: bits) }

    @inline(__always)
    func has(_ name: Name) -> Bool { bits & ~0xff == name.bits }

    /// One of 2 to the `width`, 1 to 24; the same for equal names. Checksums of similar names are not spread evenly, hence the product.
    @inline(__always)
    func bucket(width: Int) -> Int { Int(((bits >> 8) &* 0x9e37_79b1) &>> UInt32(truncatingIfNeeded: 32 &- width)) }
}

/// A way to label payloads.
public protocol Labelling: Sendable {
    /// A function of the bytes alone, which may be anything: it must not trap.
    static func label(of payload: UnsafeRawBufferPointer) -> Label
}

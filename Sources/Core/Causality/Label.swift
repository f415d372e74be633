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
    fileprivate static var nameMask: UInt32 { ~0xff }

    /// - Parameter kinds: eight flags, which mean what the type likes.
    public init(kinds: UInt8, name: Name? = nil) { bits = (name?.bits ?? 0) | UInt32(kinds) }

    public var kinds: UInt8 { UInt8(truncatingIfNeeded: bits) }

    @inline(__always)
    func has(_ name: Name) -> Bool { bits & Self.nameMask == name.bits }

    /// One of 2 to the `width`, 1 to 24; the same for equal names. Checksums of similar names are not spread evenly, hence the product.
    @inline(__always)
    func bucket(width: Int) -> Int {
        Int(((bits >> 8) &* 0x9e37_79b1) &>> UInt32(truncatingIfNeeded: 32 &- width))
    }
}

extension [Label] {
    /// Eight at a time: the compiler does not come to that by itself.
    func has(_ name: Label.Name) -> Bool {
        typealias Lanes = SIMD8<UInt32>
        guard count >= Lanes.scalarCount else { return contains { $0.has(name) } }
        return withUnsafeBytes { bytes in
            @inline(__always) func matches(at offset: Int) -> SIMDMask<Lanes.MaskStorage> {
                bytes.loadUnaligned(fromByteOffset: offset, as: Lanes.self) & Lanes(repeating: Label.nameMask)
                    .== Lanes(repeating: name.bits)
            }
            var (offset, found) = (bytes.count - MemoryLayout<Lanes>.size, matches(at: 0))
            while offset > 0 {
                found .|= matches(at: offset)
                offset -= MemoryLayout<Lanes>.size
            }
            return any(found)
        }
    }
}

/// Some names, and by chance others: a Bloom filter with one hash.
struct LabelFilter {
    private let width: Int
    private var words: [UInt64]

    /// Beside up to 32,768 names, one in 512 of the others passes at most.
    init(_ names: [Label.Name]) {
        width = min(24, Int.bitWidth - names.count.leadingZeroBitCount + 9)
        words = Array(repeating: 0, count: 1 << (width - 6))
        for name in names {
            let bucket = Label(kinds: 0, name: name).bucket(width: width)
            words[bucket >> 6] |= 1 &<< UInt64(bucket & 63)
        }
    }

    @inline(__always)
    func mayHave(_ label: Label) -> Bool {
        let bucket = label.bucket(width: width)
        return words[bucket >> 6] &>> UInt64(bucket & 63) & 1 != 0
    }
}

/// A way to label payloads.
public protocol Labelling: Sendable {
    /// A function of the bytes alone, which may be anything: it must not trap.
    static func label(of payload: UnsafeRawBufferPointer) -> Label
}

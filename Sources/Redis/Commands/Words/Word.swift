// Names of commands and options, compared without regard to case and without making strings.

import CoteriePrimitives
import NIOCore

/// At most 16 bytes in capitals, as one number. Longer ones are all the same word, which no literal is.
package struct Word: Hashable, Sendable, ExpressibleByStringLiteral {
    private let packed: UInt128

    package init(_ bytes: borrowing ByteBuffer) {
        packed = bytes.withUnsafeReadableBytes { $0.count <= 16 ? Self.pack($0) : .max }
    }

    package init(_ text: String) { self.init(ByteBuffer(string: text)) }

    package init(stringLiteral text: StaticString) {
        precondition(text.utf8CodeUnitCount <= 16, "\(text) is longer than a word")
        packed = Self.pack(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    /// As that of an `OwnNumber`: each command is looked up, in a table that no client adds to.
    package func _rawHashValue(seed: Int) -> Int { fibonacciHash(UInt64(truncatingIfNeeded: packed), seed: seed) }

    private static func pack(_ bytes: UnsafeRawBufferPointer) -> UInt128 {
        var packed: UInt128 = 0
        for byte in bytes {
            let isSmall = byte >= UInt8(ascii: "a") && byte <= UInt8(ascii: "z")
            packed = packed << 8 | UInt128(isSmall ? byte & 0xdf : byte)
        }
        return packed
    }
}

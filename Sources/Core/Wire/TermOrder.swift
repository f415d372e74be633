// The order of an index's terms, as bytes that sort in that order. Stored entries hold these bytes, so they must not change.

import CoteriePrimitives
import NIOCore

/// How the terms of one index compare.
package enum TermOrder: Sendable {
    case bytes
    /// "07" and "7" are the same term. What is no number sorts by its bytes, behind all numbers.
    case numbers

    /// An entry holds at most so many bytes of a sort key. Terms that begin alike for so long are told apart by their objects.
    package static let storedBytes = 256

    package init(ofIndex name: ByteBuffer) {
        let isNumeric = name.readableBytesView.suffix(4).elementsEqual("_int".utf8) {
            $0 == $1 || ($1 != UInt8(ascii: "_") && $0 | 0x20 == $1)
        }
        self = isNumeric ? .numbers : .bytes
    }

    package func sortKey(of term: ByteBuffer) -> ByteBuffer {
        guard self == .numbers else { return term }
        guard let number = Int64(String(buffer: term)) else {
            return ByteBuffer(atMost: 1 + term.readableBytes) {
                $0.byte(2)
                $0.raw(term)
            }
        }
        return ByteBuffer(atMost: 9) {
            $0.byte(1)
            $0.integer(UInt64(bitPattern: number) ^ 1 << 63)
        }
    }

    /// As much of the sort key as an entry holds.
    package func stored(_ term: ByteBuffer) -> ByteBuffer {
        var key = sortKey(of: term)
        return key.readSlice(length: Self.storedBytes) ?? key
    }
}

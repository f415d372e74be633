// Parts of a payload that take no decoding.

import CoterieCausality
import NIOCore

extension Sibling {
    /// The byte behind the version, of a type with several kinds of entries; nil of hostile bytes.
    @inlinable @inline(__always)
    package var kind: UInt8? { payload.withUnsafeReadableBytes { $0.count > 1 ? $0[1] : nil } }

    /// Without the first bytes of its payload.
    @inlinable @inline(__always)
    package func behind(head size: Int) -> Sibling {
        Sibling(
            dot: dot,
            payload: payload.getSlice(at: payload.readerIndex + size, length: payload.readableBytes - size) ?? payload)
    }
}

// Payloads of types with several kinds of entries begin with a version and their kind.

import CoterieCausality
import NIOCore

extension Sibling {
    /// The payload's second byte; nil of hostile bytes.
    @inline(__always)
    var kind: UInt8? { payload.withUnsafeReadableBytes { $0.count > 1 ? $0[1] : nil } }
}

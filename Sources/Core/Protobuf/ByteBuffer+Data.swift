// Generated messages hold bytes as Foundation's `Data`. These copies keep Foundation out of the pure modules.

import CoteriePrimitives
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension ByteBuffer {
    package init(proto data: Data) { self = data.withUnsafeBytes { ByteBuffer(copying: $0) } }

    /// The readable bytes, for a field of a generated message.
    package var proto: Data { withUnsafeReadableBytes { Data($0) } }
}

extension [ByteBuffer] {
    /// Slices of one buffer, so that a long list of short elements takes one allocation.
    package init(proto elements: [Data]) {
        var all = ByteBuffer(capacity: elements.reduce(0) { $0 + $1.count })
        for element in elements { _ = element.withUnsafeBytes { all.writeBytes($0) } }
        self = elements.compactMap { all.readSlice(length: $0.count) }
    }
}

extension String {
    /// The text in a `bytes` field.
    package init(proto data: Data, field: Int) throws(ProtobufError) {
        guard let text = data.withUnsafeBytes({ String(validating: $0, as: UTF8.self) }) else {
            throw .badUTF8(field: field)
        }
        self = text
    }
}

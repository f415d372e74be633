// The type of a page's key. Only ordered batches write a page, so it has one payload or none, and replicates like any other object.

import CoterieCausality
import NIOCore

/// Bytes, or nothing. No bucket type can have this type.
package enum StoredPage: ReplicatedType {
    package static let name = "page"
    package static let settles = false
    package static let allowsDelete = false
    package static let type = AnyReplicatedType(Self.self)

    /// - Parameter bytes: nil removes the page.
    package static func apply(_ bytes: ByteBuffer?, to object: CausalObject, _ occasion: Occasion) -> TypeChange {
        if bytes == nil, object.siblings.isEmpty { return .repeated }
        return TypeChange(drops: object.liveDots, payloads: bytes.map { [$0] } ?? [])
    }

    package static func value(of object: CausalObject) -> ByteBuffer? { object.siblings.last?.payload }
}

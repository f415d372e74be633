// What every kind of write brings.

import CoterieCausality
import CoterieTypes
import CoterieWire
import NIOCore

extension Operation {
    /// As spans and the slow log show it.
    package var name: String {
        switch self {
        case .get: "get"
        case .put: "put"
        case .update: "update"
        case .delete: "delete"
        }
    }

    /// What a write's client has seen, where it says so.
    package var context: VersionVector? {
        switch self {
        case .get: nil
        case .put(_, let context, _), .delete(let context, _), .update(_, let context, _): context
        }
    }

    /// Whether a quorum read comes first: to check a condition, or because a delete brought no context.
    package var needsRead: Bool {
        switch self {
        case .get, .update: false
        case .put(_, _, let condition): condition != nil
        case .delete(let context, let condition): context == nil || condition != nil
        }
    }

    /// The bytes that a write brings.
    package var valueBytes: Int {
        switch self {
        case .get, .delete: 0
        case .put(let content, _, _): content.bytes
        case .update(let operation, _, _): operation.readableBytes
        }
    }
}

extension ClientRequest {
    /// The bytes of its value, operation or procedure.
    package var valueBytes: Int { operation.valueBytes + (options.procedure?.body.readableBytes ?? 0) }
}

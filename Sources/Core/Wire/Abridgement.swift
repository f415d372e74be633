// A large object need not travel whole for a read.

import CoterieCausality
import CoteriePrimitives

/// What a replica may answer with instead of a large object. One word, so that a read without any pays little for it.
public enum Abridgement: Hashable, Sendable {
    case projection(Projection)
    /// The object without the payloads that this context covers: the asker has seen those.
    indirect case delta(beyond: VersionVector)

    package var projection: Projection? { if case .projection(let projection) = self { projection } else { nil } }

    /// As a field.
    package var mostBytes: Int {
        switch self {
        case .projection(let projection): projection.mostBytes
        case .delta(let seen): 20 + ByteWriter.size(seen)
        }
    }

    func encode(into out: inout ByteWriter, fields: (projection: Int, seen: Int)) {
        switch self {
        case .projection(let projection): out.present(fields.projection) { projection.encode(into: &$0) }
        case .delta(let seen): out.present(fields.seen, vector: seen)
        }
    }
}

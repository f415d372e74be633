// Types whose readers can do with a part of an object (docs/internals/types.md, "Projections").

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A type with named entries.
package protocol Projecting: Sendable {
    /// The object with its whole context, and those of its siblings that tell all about the entries of these names.
    ///
    /// It depends on the state alone, not on pages. Where the projections of two settled objects have the same siblings, these tell of
    /// the names what the settled merge of the objects does. **It must never be stored**: its context would remove all that it leaves out.
    static func projection(of object: CausalObject, onto names: [ByteBuffer]) -> CausalObject

    /// Of two projections onto these names one that tells of them what the settled merge of the objects does, and may be merged again.
    /// Nil where that depends on what they leave out.
    static func merge(_ part: CausalObject, _ other: CausalObject, onto names: [ByteBuffer]) -> CausalObject?

    /// The object for a reader that needs no values. Apply it once only, and never store the result.
    static func omittingValues(of object: CausalObject) -> CausalObject
}

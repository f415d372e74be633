// Types whose commonest operation is an assignment: a node performs it on bytes where they lie (docs/internals/architecture.md, "Plain writes").

import CoteriePrimitives

/// What is known of a plain payload.
package struct PlainEntry {
    /// `ReplicatedType.end(of:)` of its object.
    package let end: WallTime?

    package init(end: WallTime?) { self.end = end }

    /// See `Assigning.assign`.
    package static var growth: Int { 32 }
}

/// A type with *plain* payloads: an object that has one and nothing else needs no settling and no folding, and hands nothing back.
package protocol Assigning: Sendable {
    /// Nil where the payload is not plain.
    static func entry(plain payload: UnsafeRawBufferPointer) -> PlainEntry?

    /// Whether the encoded operation is valid, and puts one plain payload in the place of another or of nothing.
    static func isAssignment(_ operation: UnsafeRawBufferPointer) -> Bool

    /// Writes the payload that `apply` would make of an assignment, at most `growth` bytes longer than that. False where it is
    /// none, or the key's only payload is not plain.
    /// - Parameter payload: nil where nothing is live.
    static func assign(
        _ operation: UnsafeRawBufferPointer, over payload: UnsafeRawBufferPointer?, at now: WallTime,
        into writer: inout ByteWriter
    ) -> Bool
}

// Most objects have one sibling, and most writes put another in its place. Such objects are read where they lie and written where they
// are needed: no reference is counted for their payloads.
//
// What must hold: the bytes are those of `CausalObject` (CausalObject+Codec.swift), and nothing is read that it would refuse.

import CoteriePrimitives

/// An object whose only sibling, if it has one, is the last event of its replica. It lives no longer than the bytes of its payload.
package struct SoleObject {
    package let context: VersionVector
    /// Nil where nothing is live.
    package let dot: Dot?
    package let payload: UnsafeRawBufferPointer

    /// What a write leaves that replaces all. `dot` must be the context's entry for its replica.
    @inline(__always)
    package init(context: consuming VersionVector, dot: Dot, payload: UnsafeRawBufferPointer) {
        precondition(context[dot.replica] == dot.counter, "a sole sibling is not the last event of its replica")
        self.context = context
        self.dot = dot
        self.payload = payload
    }

    /// Nil where the bytes are any other object, or none. O(entries of the context).
    /// - Parameter encoded: nil of a key that is absent.
    package init?(_ encoded: UnsafeRawBufferPointer?) {
        guard let encoded else {
            (context, dot, payload) = (VersionVector(), nil, UnsafeRawBufferPointer(start: nil, count: 0))
            return
        }
        var cursor = ByteCursor(encoded)
        guard let context = try? cursor.objectContext() else { return nil }
        if let (entry, length) = cursor.soleHead(among: context.count) {
            guard length == cursor.remaining else { return nil }
            dot = context.dot(at: entry)
        } else {
            guard (try? cursor.byte(.siblingCount)) == 0, cursor.remaining == 0 else { return nil }
            dot = nil
        }
        self.context = context
        payload = encoded[in: cursor.position ..< encoded.count]
    }

    /// `encode` writes no more bytes.
    package var mostBytes: Int { 32 + ByteWriter.mostDotSize * context.count + payload.count }

    package func encode(into writer: inout ByteWriter) {
        writer.byte(CausalObject.formatVersion)
        writer.vector(context)
        guard let dot else { return writer.byte(0) }
        var entry = 0
        while context.dot(at: entry) != dot { entry += 1 }
        writer.byte(1)
        writer.varint(UInt64(entry))
        writer.byte(0)
        writer.varint(UInt64(payload.count))
        writer.raw(payload)
    }
}

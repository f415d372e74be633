// The siblings of an answered object, decoded, and which of them an answer shows.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// One sibling with its content.
package struct StoredValue: Sendable {
    package let dot: Dot

    package let content: Content

    package var vtag: String { CoterieWire.vtag(of: dot) }
    package var modified: WallTime? { content.written?.wall }
}

/// What an answer shows of an object.
package struct StoredValues: Sendable {
    /// All that a client may see, ascending by dot; one at most in a type of the kind `lww`.
    package let values: [StoredValue]
    package let context: CausalContext

    package init(_ object: CausalObject, of key: ObjectKey, kind: TypeKind) throws(RiakConventions.Refusal) {
        context = CausalContext(object.context, of: key)
        var values: [StoredValue] = []
        values.reserveCapacity(object.siblings.count)
        try object.siblings.visit { (sibling) throws(RiakConventions.Refusal) in
            do {
                values.append(StoredValue(dot: sibling.dot, content: try Content(decoding: sibling.payload)))
            } catch {
                throw .bad(
                    "the sibling with the vtag \(CoterieWire.vtag(of: sibling.dot)) is not a stored value: \(error)")
            }
        }
        if values.count > 1, kind == .lww, let last = values.max(by: Self.isEarlier) { values = [last] }
        self.values = values
    }

    /// The order of last-writer-wins: by hybrid clock, ties by dot.
    private static func isEarlier(_ a: StoredValue, _ b: StoredValue) -> Bool {
        let (x, y) = (a.content.written?.rawValue ?? 0, b.content.written?.rawValue ?? 0)
        return x != y ? x < y : a.dot < b.dot
    }

    /// The entity tag: the vtag of a single value, of several a function of the context; nil where there is none.
    package var tag: String? { values.isEmpty ? nil : String(atMost: ByteWriter.vtagBytes) { writeTag(to: &$0) } }

    /// Writes the `tag` of at least one value: `ByteWriter.vtagBytes`.
    package func writeTag(to out: inout ByteWriter) {
        if values.count == 1 { out.vtag(of: values[0].dot) } else { out.text(vtag(ofContext: context.vector)) }
    }

    /// When the latest was written.
    package var modified: WallTime? { values.compactMap(\.modified).max() }

    /// Only the sibling with this vtag; nil where there is none.
    package func only(_ vtag: String) -> StoredValues? {
        values.first { $0.vtag == vtag }.map { StoredValues(values: [$0], context: context) }
    }

    private init(values: [StoredValue], context: CausalContext) {
        self.values = values
        self.context = context
    }
}

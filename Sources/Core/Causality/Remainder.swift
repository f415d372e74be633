// A request for a few entries of a large set or map loads only those. The object is then an *excerpt*: it has the whole context, and
// knows the sums of the entries that it leaves out.
//
// What must hold: **an excerpt is never encoded.** Its context would remove all that it leaves out.

/// What an excerpt leaves out, and what its store needs to write it back.
package final class Remainder: Hashable, Sendable {
    /// How many entries were left out; at least one.
    package let count: Int
    package let payloadBytes: Int
    /// Their share of the object's digest.
    package let digest: UInt64
    /// How many elements or fields the whole object had when it was loaded.
    package let elements: Int
    /// The entries that were loaded, and the records that they came from.
    package let loaded: SiblingList
    package let records: any Sendable

    package init(
        count: Int, payloadBytes: Int, digest: UInt64, elements: Int, loaded: SiblingList, records: any Sendable
    ) {
        (self.count, self.payloadBytes, self.digest) = (count, payloadBytes, digest)
        (self.elements, self.loaded, self.records) = (elements, loaded, records)
    }

    /// About what the entries would add to the encoded object.
    var encodedSize: Int { payloadBytes + 5 * count }

    package static func == (a: Remainder, b: Remainder) -> Bool { a.digest == b.digest }
    package func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}

extension CausalObject {
    package var isExcerpt: Bool { remainder != nil }

    /// The live entries, including those that an excerpt leaves out.
    package var entryCount: Int { siblings.count + (remainder?.count ?? 0) }

    /// An object without siblings.
    package init(seen context: VersionVector) { self.init(context: context, siblings: []) }

    /// The live entry of a dot. O(log siblings).
    package func sibling(at dot: Dot) -> Sibling? { holds(dot) ? siblings[siblings.position(of: dot)] : nil }
}

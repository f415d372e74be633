// The entries of secondary indexes have a group of their own, so that a walk over a group's keys meets only objects. An entry is two
// records without values. The engine keeps their keys in memory, so nothing is read from disk to find an entry.
//
//     group   := the object's, with the second highest bit of n set (no key has so many replicas)
//     by key  := 0x01, type, bucket, key, index, term        which entries a write replaces
//     by term := 0x02, type, bucket, index, term, key        the order of a query
//
// Each part is encoded as a component of an `ObjectKey`. The index is its name in lower case, cut to 64 bytes, and the term is what
// `TermOrder.stored` gives.

import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// Says that a key may have a term in an index.
package struct IndexEntryKey: Hashable {
    package let key: ObjectKey
    private let index: ByteBuffer
    package let term: ByteBuffer

    private enum Tag: UInt8 {
        case byKey = 1
        case byTerm = 2
    }

    private static let mark: UInt8 = 0x40
    private static let nameBytes = 64

    @inline(__always)
    package static func group(of objects: Group) -> Group { Group(partition: objects.partition, n: objects.n | mark) }

    package static func isGroup(_ group: Group) -> Bool { group.n & mark != 0 }

    init(_ key: ObjectKey, _ entry: NamedValue) {
        let order = TermOrder(ofIndex: ByteBuffer(string: entry.name))
        (self.key, index, term) = (key, Self.stored(name: entry.name), order.stored(ByteBuffer(string: entry.value)))
    }

    /// Stands in for all entries of a key that cannot have them.
    init(unknownTermsOf key: ObjectKey) { (self.key, index, term) = (key, ByteBuffer(), ByteBuffer()) }

    /// From the key of either record; nil for other bytes.
    package init?(decoding record: ByteBuffer) {
        var rest = record
        guard let tag = rest.readInteger(as: UInt8.self).flatMap(Tag.init),
            let length = Self.bucketLength(in: rest), let bucket = rest.readSlice(length: length),
            let parts = ObjectKey(encoded: rest)
        else { return nil }
        switch tag {
        case .byKey: (key, index, term) = (ObjectKey(in: bucket, key: parts.type), parts.bucket, parts.key)
        case .byTerm: (index, term, key) = (parts.type, parts.bucket, ObjectKey(in: bucket, key: parts.key))
        }
    }

    /// The keys of its two records.
    package var records: [ByteBuffer] {
        [
            Self.joined(.byKey, key.bytes, ObjectKey.bucketPrefix(type: index, bucket: term)),
            Self.joined(.byTerm, key.prefixes.bucket, ObjectKey(type: index, bucket: term, key: key.key).bytes),
        ]
    }

    /// What the records by key of this key's entries begin with.
    static func prefix(of key: ObjectKey) -> ByteBuffer { joined(.byKey, key.bytes, ByteBuffer()) }

    /// What the records by term of a bucket's keys with unknown terms begin with.
    static func prefix(ofUnknownTermsIn bucket: ByteBuffer) -> ByteBuffer {
        joined(.byTerm, bucket, ObjectKey.typePrefix(ByteBuffer()))
    }

    /// The records by term that a query walks: from `start` on, and before `end`.
    package static func records(of range: IndexRange, in bucket: ByteBuffer, from position: IndexPosition) -> (
        start: ByteBuffer, end: ByteBuffer
    ) {
        let (index, least) = (stored(name: String(buffer: range.index)), range.order.stored(range.least))
        let first = position.admits(term: least, key: ByteBuffer()) ? IndexPosition(term: least) : position
        let greatest = ObjectKey.bucketPrefix(type: index, bucket: range.order.stored(range.greatest))
        return (
            joined(.byTerm, bucket, ObjectKey(type: index, bucket: first.term, key: first.key).bytes),
            joined(.byTerm, bucket, ObjectKey.end(of: greatest))
        )
    }

    private static func stored(name: String) -> ByteBuffer {
        ByteBuffer(bytes: name.lowercased().utf8.prefix(nameBytes))
    }

    private static func joined(_ tag: Tag, _ first: ByteBuffer, _ second: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: 1 + first.readableBytes + second.readableBytes) {
            $0.byte(tag.rawValue)
            $0.raw(first)
            $0.raw(second)
        }
    }

    private static func bucketLength(in bytes: ByteBuffer) -> Int? {
        bytes.withUnsafeReadableBytes { raw in
            var ends = (0 ..< raw.count).dropFirst().lazy.filter { raw[$0] == 1 && raw[$0 - 1] == 0 }.makeIterator()
            _ = ends.next()
            return ends.next().map { $0 + 1 }
        }
    }
}

// Types whose entries are independent of each other unless they have one name: the elements of a set, the fields of a map.
//
// What must hold: **an operation, a merge and `settle` do the same to the entries of one hash, whichever others are there.**

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The sets and the maps, whose elements or fields can be counted and read page by page. Other types must not conform.
public protocol ReplicatedCollection: ReplicatedType {}

extension ReplicatedSet: ReplicatedCollection {}
extension GrowOnlySet: ReplicatedCollection {}
extension MapOf: ReplicatedCollection {}

/// A type whose large objects are stored, read and updated page by page.
package protocol HashOrdered: Sendable {
    /// The hash of the entry's name. The bytes may be anything: it must not trap.
    static func hash(of payload: UnsafeRawBufferPointer) -> UInt32

    /// The names whose entries an encoded operation reads or writes; nil if the bytes are no operation.
    static func names(in operation: ByteBuffer) -> [ByteBuffer]?

    /// A requirement, so that the loop over a page is compiled for each type.
    static func entries(of hashes: HashRanges, in outline: Outline) -> [Sibling]

    /// How many elements or fields the entries of an object make.
    static func count(of object: CausalObject) -> Int
}

extension HashOrdered {
    package static func hash(of entry: Sibling) -> UInt32 { hash(ofEntry: entry.payload) }

    private static func hash(ofEntry payload: ByteBuffer) -> UInt32 {
        payload.withUnsafeReadableBytes { hash(ofEntry: $0) }
    }

    /// Also of a mark of the key's TTL.
    @inline(__always)
    package static func hash(ofEntry payload: UnsafeRawBufferPointer) -> UInt32 {
        Sibling.isTTLMark(payload) ? HashRanges.ofTTLMarks : hash(of: payload)
    }

    /// The entries that have one of these hashes, ascending.
    package static func entries(of hashes: HashRanges, in outline: Outline) -> [Sibling] {
        var found: [Sibling] = []
        outline.visit { if hashes.contains(hash(ofEntry: $1)) { found.append(outline[$0]) } }
        return found
    }

    /// The hashes of all that an event touches; nil if the event does not tell.
    package static func hashes(touchedBy event: CausalEvent) -> HashRanges? {
        guard event.joined.isEmpty, event.droppedHashes.count == event.dropped.count else { return nil }
        let written = event.payloads.map { hash(ofEntry: $0) }
        return HashRanges(hashes: event.droppedHashes + written)
    }

    /// The whole context, and the entries of the part. Never store it.
    package static func projection(of object: CausalObject, onto part: CollectionPart) -> CausalObject {
        switch part {
        case .entries(let hashes):
            return object.keeping(object.siblings.filter { $0.isTTLMark || hashes.contains(hash(of: $0)) })
        case .count:
            guard let dot = object.context.lastDots.first(where: { _ in true }) else { return object }
            var payload = ByteBuffer(bytes: [CollectionPart.countMark])
            payload.writeInteger(UInt64(object.remainder?.elements ?? count(of: object)))
            if let end = KeyTTL(of: object).end { payload.writeInteger(end.milliseconds) }
            return object.keeping([Sibling(dot: dot, payload: payload)])
        }
    }

    /// The count in the answer to a read of `CollectionPart.count`, which may be the whole object.
    package static func count(inAnswer object: CausalObject) -> Int {
        guard var payload = object.siblings.first?.payload, payload.readInteger() == CollectionPart.countMark else {
            return count(of: object)
        }
        return Int(clamping: payload.readInteger(as: UInt64.self) ?? 0)
    }
}

/// What a read wants of a set or a map.
package enum CollectionPart: Hashable, Sendable {
    case entries(HashRanges)
    /// One entry stands for all, and has their count.
    case count

    /// No stored payload begins so.
    fileprivate static let countMark: UInt8 = 0xff

    /// What has to be loaded. Any entry may have expired, so that includes the TTL.
    package var hashes: HashRanges {
        if case .entries(let hashes) = self {
            hashes.includingTTLMarks
        } else {
            HashRanges(hashes: []).includingTTLMarks
        }
    }

    /// From when on the answer to a read of `count` includes entries that have expired.
    package static func end(ofCount answer: CausalObject) -> WallTime? {
        guard var payload = answer.siblings.first?.payload,
            let (mark, _, end) = payload.readMultipleIntegers(as: (UInt8, UInt64, Int64).self), mark == countMark
        else { return nil }
        return WallTime(milliseconds: end)
    }
}

extension ReplicatedSet: HashOrdered {
    package static func hash(of payload: UnsafeRawBufferPointer) -> UInt32 {
        HashRanges.hash(of: payload[in: min(1, payload.count) ..< payload.count])
    }

    package static func names(in operation: ByteBuffer) -> [ByteBuffer]? {
        (try? SetOperation(decoding: operation, as: "")).map { $0.adds + $0.removes }
    }

    package static func count(of object: CausalObject) -> Int {
        let entries = object.withoutTTLMarks.siblings
        return entries.count < 2 ? entries.count : NameTable(entries.lazy.map(\.payload)).count
    }
}

extension GrowOnlySet: HashOrdered {
    package static func hash(of payload: UnsafeRawBufferPointer) -> UInt32 { ReplicatedSet.hash(of: payload) }

    package static func names(in operation: ByteBuffer) -> [ByteBuffer]? {
        try? ElementList(decoding: operation, as: "").elements
    }

    package static func count(of object: CausalObject) -> Int { ReplicatedSet.count(of: object) }
}

/// An entry's name is that of the outermost field, so a field lies in one page with all that is in it.
extension MapOf: HashOrdered {
    package static func hash(of payload: UnsafeRawBufferPointer) -> UInt32 {
        var place = 0
        return (MapHead(payload)?.path.field(at: &place)).map { HashRanges.hash(of: $0.name) } ?? 0
    }

    package static func names(in operation: ByteBuffer) -> [ByteBuffer]? {
        (try? MapOperation(decoding: operation, as: "")).map { ($0.removes + $0.updates.map(\.field)).map(\.name) }
    }

    package static func count(of object: CausalObject) -> Int {
        (try? MapLeaves(Fields.self, of: object.withoutTTLMarks).fieldCount()) ?? 0
    }
}

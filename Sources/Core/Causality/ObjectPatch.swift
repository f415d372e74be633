// The difference between two states of one key at one replica: what the store of a large object writes in place of the
// whole.
//
// A patch merges nothing: applied to the very state that it was made of, it gives the other one, siblings, context and
// all. So it never leaves its replica; what travels is a `CausalEvent`, which says where it may be applied. Patches that
// follow each other can be joined into one, in which what came and went again is not there any more.

import CoteriePrimitives
import NIOCore

/// What changed between two states of one key at one replica.
public struct ObjectPatch: Hashable, Sendable {
    /// The context afterwards, with those of the live values that were not there before.
    public let added: CausalObject
    /// What was live before and is no more, ascending. The context afterwards covers it.
    public let dropped: [Dot]

    init(added: CausalObject, dropped: [Dot]) {
        self.added = added
        self.dropped = dropped
    }

    /// This patch and the one that followed it, as one. O(both).
    public func followed(by next: ObjectPatch) -> ObjectPatch {
        var joined = added
        joined.apply(next)
        let fromBefore = next.dropped.filter { !added.holds($0) }
        return ObjectPatch(
            added: joined,
            dropped: dropped.isEmpty ? fromBefore : (dropped + fromBefore).sorted())
    }

    /// The same patch, to be kept for long: without the objects that it was made of.
    public var detached: ObjectPatch {
        let siblings = added.siblings.map { Sibling(dot: $0.dot, payload: $0.payload.detached) }
        return ObjectPatch(added: CausalObject(context: added.context, siblings: siblings), dropped: dropped)
    }

    /// The digest afterwards, of a state that had this one before. O(patch + entries).
    public func digest(after digest: UInt64, _ context: VersionVector) -> UInt64 {
        var sum = digest ^ CausalDigest.hash(context) ^ added.digest
        for dot in dropped { sum ^= CausalDigest.hash(liveDot: dot) }
        return sum
    }
}

extension CausalObject {
    /// What made this state of an earlier one of the same replica; nil where it is no later one. O(siblings of both).
    public func patch(since old: CausalObject) -> ObjectPatch? {
        guard context.descends(old.context) else { return nil }
        return ObjectPatch(
            added: CausalObject(context: context, siblings: siblings.lacking(in: old.siblings)),
            dropped: old.siblings.lacking(in: siblings).map(\.dot))
    }

    /// The same without a look at all siblings, where `event` was performed on `old` to make this state. Nil where more has
    /// happened than it names. O(event × log siblings).
    public func patch(since old: CausalObject, by event: CausalEvent) -> ObjectPatch? {
        let dropped = event.dropped.filter(old.holds)
        guard !old.context.covers(event.run.first), context == old.context.merged(with: event.contextAfter),
            siblings.count == old.siblings.count - dropped.count + event.payloads.count
        else { return nil }
        return ObjectPatch(added: CausalObject(context: context, siblings: event.written), dropped: dropped)
    }

    /// Makes the later state of the one that the patch was made of. O(siblings), where few change without touching the
    /// others.
    public mutating func apply(_ patch: ObjectPatch) {
        siblings.replace(patch.dropped, with: patch.added.siblings.array)
        context = patch.added.context
    }
}

// The stored form:
//
//     patch := version (1), object (`added`), dropped count varint, dropped dots that ascend strictly: each the entry of
//              the context that has its replica, varint, and how far it lies behind that entry's, varint
//
// Canonical: equal patches have equal bytes.
extension ObjectPatch {
    /// The newest version of the format, and the one that is written.
    public static let formatVersion: UInt8 = 1

    /// The patch in bytes of its own.
    public func encoded() -> ByteBuffer {
        var places: [(entry: UInt64, distance: UInt64)] = []
        places.reserveCapacity(dropped.count)
        var entry = 0
        for dot in dropped {
            while added.context.dot(at: entry).replica != dot.replica { entry += 1 }
            places.append((UInt64(entry), added.context.dot(at: entry).counter - dot.counter))
        }
        let size = places.reduce(varintSize(UInt64(places.count))) {
            $0 + varintSize($1.entry) + varintSize($1.distance)
        }
        var out = ByteBuffer()
        out.reserveCapacity(1 + added.encodedSize + size)
        out.writeInteger(Self.formatVersion)
        added.encode(into: &out)
        out.append(size) { writer in
            writer.varint(UInt64(places.count))
            for place in places {
                writer.varint(place.entry)
                writer.varint(place.distance)
            }
        }
        return out
    }

    /// Takes bytes that are one patch and nothing else. Payloads are slices that share the buffer's memory.
    public init(decoding bytes: ByteBuffer) throws(EncodingFault) {
        var bytes = bytes
        _ = try bytes.take { (cursor) throws(EncodingFault) in try cursor.version(newest: Self.formatVersion) }
        let added = try CausalObject(decoding: &bytes)
        let dropped = try bytes.parse { (cursor) throws(EncodingFault) in
            try Self.dropped(from: &cursor, added.context)
        }
        self.init(added: added, dropped: dropped)
    }

    private static func dropped(
        from cursor: inout ByteCursor, _ context: VersionVector
    ) throws(EncodingFault) -> [Dot] {
        let place = cursor.position
        let count = try cursor.count(.droppedCount, eachAtLeast: 2)
        if count > 0, context.isEmpty {
            throw .outOfRange(.droppedCount, value: UInt64(count), allowed: 0 ... 0, offset: place)
        }
        var dots: [Dot] = []
        dots.reserveCapacity(count)
        for _ in 0 ..< count {
            let start = cursor.position
            let entry = try cursor.varint(.siblingEntry, in: 0 ... UInt64(context.count - 1))
            let last = context.dot(at: Int(entry))
            let distance = try cursor.varint(.siblingDistance, in: 0 ... last.counter - 1)
            let dot = Dot(last.replica, last.counter - distance)
            if let previous = dots.last, !(previous < dot) { throw .unordered(.droppedCount, offset: start) }
            dots.append(dot)
        }
        return dots
    }
}

// What has expired of an object, for every type (docs/internals/types.md, "Expiry"). A value carries its own deadline, and a key of a
// replicated type has a `KeyTTL`. The type redis keeps its TTLs itself.
//
// What must hold: **when the shown value of an `lww` key expires, the values that it hid expire with it.**

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension TypeRule {
    /// Whether writes can bring a TTL.
    package var takesTTL: Bool {
        switch self {
        case .siblings, .lastWriterWins: true
        case .typed(let type): type.takesTTL
        }
    }

    /// The update that removes what has expired; nil if nothing can.
    package var removal: ByteBuffer? {
        if case .typed(let type) = self, !type.takesTTL { type.ending } else { Self.removalOfExpired }
    }

    private static let removalOfExpired = ByteBuffer(integer: Sibling.ttlMarkTag)

    /// Whether it is the `removal` of a type that `takesTTL`, which the node performs without the type.
    @inline(__always)
    package func isRemoval(_ operation: ByteBuffer) -> Bool {
        operation.readableBytes == 8 && operation == Self.removalOfExpired && takesTTL
    }

    /// When something expires next, or has expired. See `ReplicatedType.end(of:)`.
    package func end(of object: CausalObject) -> WallTime? {
        switch self {
        case .siblings:
            var end: WallTime?
            object.siblings.visit { if let own = Content.expires(in: $0.payload) { end = min(end ?? own, own) } }
            return end
        case .lastWriterWins: return LastWriterWins.latest(in: object).flatMap { Content.expires(in: $0.payload) }
        case .typed(let type): return type.end(of: object)
        }
    }

    /// When a key of a replicated type expires as a whole, if that lies ahead.
    package func deadline(of object: CausalObject, at now: WallTime) -> WallTime? {
        guard isTyped, takesTTL, object.hasTTLMarks, let deadline = KeyTTL(of: object).deadline else { return nil }
        return now < deadline ? deadline : nil
    }

    /// The live dots that `removal` drops, ascending.
    package func expired(in object: CausalObject, at now: WallTime) -> [Dot] {
        guard takesTTL, let end = end(of: object), end <= now else { return [] }
        switch self {
        case .siblings:
            return object.siblings.filter { Content.expires(in: $0.payload).map { $0 <= now } == true }.map(\.dot)
        case .lastWriterWins: return object.liveDots
        case .typed(let type): return KeyTTL(of: object).expired(in: object, type.ranked, at: now)
        }
    }

    /// The object without what has expired or was removed, and without the marks of its TTL. **It must never be stored.**
    package func unexpired(_ object: CausalObject, at now: WallTime) -> CausalObject {
        var rest = object
        hideExpired(in: &rest, at: now)
        return rest
    }

    /// The same in place.
    func hideExpired(in object: inout CausalObject, at now: WallTime) {
        if let ranked, ranked.hasRemovedRank(object) { object = ranked.withoutRemoved(object) }
        switch self {
        case .siblings, .lastWriterWins: object.drop(expired(in: object, at: now))
        case .typed(let type):
            if type.takesTTL, object.hasTTLMarks { object = KeyTTL(of: object).unexpired(object, type.ranked, at: now) }
        }
    }

    /// Whether the key exists for a client at that time.
    package func isThere(_ object: CausalObject, at time: WallTime) -> Bool {
        if case .typed(let type) = self { return type.isThere(object, at: time) }
        return !unexpired(object, at: time).siblings.isEmpty
    }

    /// Whether the request's answer, or what it removes, depends on whether the key has expired. A plain write with a `KeyTTL` takes its
    /// minter's time as it is, because it removes nothing for it.
    package func judgesExpiry(_ operation: Operation) -> Bool {
        guard case .update(let bytes, _, _) = operation else {
            return takesTTL && (!operation.isWrite || operation.needsRead)
        }
        return takesTTL ? isRemoval(bytes) : (try? traits(of: bytes).ignoresExpiry) != true
    }

    /// Throws if no write of this type can have the TTL.
    package func check(_ ttl: TTL) throws(Failure) {
        guard ttl.isAllowed else { throw Failure(.badRequest, "ttl=\(ttl) is not allowed: give \(TTL.allowed)") }
        guard !takesTTL, ttl != .never else { return }
        throw Failure(.badRequest, TypeKind(rawValue: name).whyNoTTL ?? "a key of the type \(name) takes no ttl")
    }
}

// A register: one value of plain bytes, as a field of a map has it.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The value that was assigned last: by causality, among concurrent ones by rank, as in `LastWriterWins`.
///
/// An assignment replaces all that its minter holds. What lost stays live, unseen, until the next assignment, for the
/// reason that `LastWriterWins` tells.
public enum ReplicatedRegister: ReplicatedType {
    public static let name = "register"
    public static let settles = false

    public static func apply(
        _ value: ByteBuffer, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        let latest = occasion.greatestRank ?? object.siblings.lazy.compactMap { rank(ofValue: $0.payload) }.max()
        let payload = ByteBuffer(atMost: 9 + value.readableBytes) {
            $0.byte(1)
            $0.integer(occasion.rank(after: latest).rawValue)
            $0.raw(value)
        }
        return TypeChange(drops: object.liveDots, payloads: [payload])
    }

    /// Nil where nothing is live.
    public static func value(of object: CausalObject) throws(TypeFault) -> ByteBuffer? {
        guard let latest = latest(in: object) else { return nil }
        var reader = TypeReader(latest.payload, of: "a payload of the type register")
        try reader.version(newest: 1)
        _ = try reader.fixed64("time")
        return reader.rest()
    }

    public static func isThere(_ object: CausalObject) -> Bool {
        // A map asks this of each field, and nearly all have one entry.
        guard object.siblings.count == 1 else { return !withoutRemoved(object).siblings.isEmpty }
        return object.siblings.anySatisfy { !$0.isRemovedRank }
    }

    /// The assignment that is shown.
    package static func latest(in object: CausalObject) -> Sibling? { shownValue(of: object) }
}

extension ReplicatedRegister: Ranked {
    package static func rank(ofValue payload: ByteBuffer) -> HybridTime? {
        payload.getInteger(at: payload.readerIndex + 1, as: UInt64.self).map { HybridTime(rawValue: $0) }
    }
}

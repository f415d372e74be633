// Values that the store does not look into: `siblings` keeps concurrent ones side by side, `lww` shows the latest of them.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A register of many values: a put replaces what its client had seen, and nothing else.
public enum ReplicatedSiblings: ReplicatedType {
    public static let name = "siblings"

    /// Puts a content. A client without a context has seen nothing.
    public static func apply(
        _ content: Content, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        let observed = occasion.observed ?? VersionVector()
        return TypeChange(
            drops: object.liveDots.filter { observed.covers($0) },
            payloads: [content.stamped(on: object, occasion, isRanked: false)], joined: observed)
    }

    /// The concurrent contents, ascending by dot.
    public static func value(of object: CausalObject) throws(TypeFault) -> [Content] {
        var contents: [Content] = []
        for sibling in object.siblings { contents.append(try Content(of: sibling)) }
        return contents
    }
}

/// A register of one value: of concurrent puts the one with the greater rank is shown. A plain put's rank is its hybrid time. An ordered
/// put takes the rank of what it replaces and loses ties to plain puts, so a put that it has missed wins. Other ties are broken by dot.
///
/// A put replaces all that its minter holds, and is later than all of it whatever the clocks say (INV 10). What lost
/// stays live, unseen, until the next put or the winner's delete. Only an event may drop it: dropped at a merge, it would be
/// gone at one replica and not at another (rule 3 of `ReplicatedType`). It is one content for each owner at most.
public enum LastWriterWins: ReplicatedType {
    public static let name = "lww"

    public static func apply(
        _ content: Content, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        TypeChange(
            drops: object.liveDots, payloads: [content.stamped(on: object, occasion, isRanked: true)],
            joined: occasion.observed ?? VersionVector())
    }

    /// The latest content; nil where nothing is live.
    public static func value(of object: CausalObject) throws(TypeFault) -> Content? {
        guard let latest = latest(in: object) else { return nil }
        return try Content(of: latest)
    }

    /// The sibling that is shown; nil where there is none.
    public static func latest(in object: CausalObject) -> Sibling? { shownValue(of: object) }

    /// How many live contents the value leaves out.
    public static func hidden(in object: CausalObject) -> Int {
        object.siblings.count < 2 ? 0 : max(0, withoutRemoved(object).siblings.count - 1)
    }
}

extension LastWriterWins: Ranked {
    package static func rank(ofValue payload: ByteBuffer) -> HybridTime? { Content.rank(in: payload) }
}

extension Content {
    fileprivate init(of sibling: Sibling) throws(TypeFault) {
        do {
            try self.init(decoding: sibling.payload)
        } catch {
            throw .malformed("the payload of \(sibling.dot) is no content (\(error))")
        }
    }

    /// The payload, written after all that the object holds. No rank exceeds its payload's time, so a plain put ranks above them all.
    ///
    /// - Parameter isRanked: the object shows only the value with the greatest rank.
    package func stamped(on object: CausalObject, _ occasion: Occasion, isRanked: Bool) -> ByteBuffer {
        func greatest(_ time: (ByteBuffer) -> HybridTime?) -> HybridTime? {
            var greatest: HybridTime?
            object.siblings.visit {
                if let time = time($0.payload) ?? RemovedRank($0.payload)?.value.rank {
                    greatest = max(greatest ?? time, time)
                }
            }
            return greatest
        }
        var content = self
        content.written = time(.next(at: occasion.now, after: greatest(Content.written(in:))), datedAfter: object)
        let hasRank = isRanked && occasion.minter.isOrdered
        return content.encoded(rank: hasRank ? occasion.rank(after: greatest(Content.rank(in:))) : nil)
    }
}

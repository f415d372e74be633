// Recent merges, for `coterie explain`. Three kinds are remembered:
//   - Merges of two concurrent states, also if a read merged them and its repair arrived.
//   - Merges in which a type's rule discarded something.
//   - Writes that stayed beside a value that their client had not seen, replaced several values, or only removed.
//
// Most merges are of none of these kinds. The objects themselves explain those, and they cost nothing here.
//
// The memory is a bounded ring buffer, and no protocol decision depends on it.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// One merge that is remembered.
public struct RememberedMerge: Equatable, Sendable {
    public let key: ObjectKey
    public let at: Instant
    /// The member that sent the object; nil for a write that was minted here.
    public let from: MemberNumber?
    /// The last dot of the write; nil for a repair.
    public let event: Dot?
    /// Dots that arrived and are live.
    public let arrived: [Dot]
    /// Dots that were live and are gone, because the other side had seen them and no longer held them.
    public let replaced: [Dot]
    /// Dots of either side that the type's rule dropped.
    public let discarded: [Dot]
    /// Live dots that the other side had not seen.
    public let stayed: [Dot]

    /// The most dots of each kind that are remembered.
    public static let maxDots = 16
}

/// The last merges that are worth remembering.
struct MergeMemory {
    private let limit: Int
    private var merges: [RememberedMerge] = []
    /// The index of the oldest merge, once the ring is full.
    private var oldest = 0

    /// - Parameter limit: how many are remembered; 0 for none.
    init(limit: Int) { self.limit = limit }

    /// Whether merges are remembered at all. If not, callers need not describe them.
    var isOn: Bool { limit > 0 }
    var count: Int { merges.count }

    mutating func remember(_ merge: RememberedMerge) {
        guard limit > 0 else { return }
        if merges.count < limit {
            merges.append(merge)
        } else {
            merges[oldest] = merge
            oldest = (oldest + 1) % limit
        }
    }

    /// The merges of one key, the newest first. O(limit).
    func merges(of key: ObjectKey) -> [RememberedMerge] {
        let ordered = merges[oldest...] + merges[..<oldest]
        return ordered.reversed().filter { $0.key == key }
    }
}

extension RememberedMerge {
    /// What happened where `own` and `incoming` became `joined` by causality, and `settled` by the type's rule.
    package init(
        of key: ObjectKey, at now: Instant, from member: MemberNumber?, event: Dot?, own: CausalObject,
        incoming: CausalObject, joined: CausalObject, settled: CausalObject
    ) {
        self.key = key.detached
        at = now
        from = member
        self.event = event
        arrived = Self.dots(of: settled) { !own.context.covers($0) }
        replaced = Self.dots(of: own, notIn: joined)
        discarded = Self.dots(of: joined, notIn: settled)
        stayed = Self.dots(of: settled) { !incoming.context.covers($0) && own.holds($0) }
    }

    /// A write that was minted here over `own`.
    package init(of key: ObjectKey, at now: Instant, event: Dot, own: CausalObject, written: CausalObject) {
        self.key = key.detached
        at = now
        from = nil
        self.event = event
        arrived = []
        replaced = Self.dots(of: own, notIn: written)
        discarded = []
        stayed = Self.dots(of: written) { own.holds($0) }
    }

    private static func dots(of object: CausalObject, notIn other: CausalObject) -> [Dot] {
        object.siblings.lacking(in: other.siblings, atMost: maxDots).map(\.dot)
    }

    /// The first live dots that match.
    private static func dots(of object: CausalObject, where isMeant: (Dot) -> Bool) -> [Dot] {
        object.siblings.dots(atMost: maxDots, where: isMeant)
    }
}

// Types that show the highest ranked of concurrent values: `lww`, `register` and Redis' strings.
//
// What must hold: **a delete or an expiry does not uncover a value that had lost**, also if that value arrives only afterwards.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A type whose objects may hold a `RemovedRank`. Its values and its removed ranks have the label kind 1.
package protocol Ranked: Labelling {
    /// Nil of a payload that is no ranked value.
    static func rank(ofValue payload: ByteBuffer) -> HybridTime?
}

extension Ranked {
    package static func hasRemovedRank(_ object: CausalObject) -> Bool {
        object.siblings.anySatisfy(kinds: 1, by: Self.self) { $0.isRemovedRank }
    }

    /// The object as clients see it. **It must never be stored.**
    package static func withoutRemoved(_ object: CausalObject) -> CausalObject {
        guard hasRemovedRank(object) else { return object }
        var rest = object
        rest.drop(RankedEntries(of: object, Self.self).removed)
        return rest
    }

    /// The highest ranked value, of a type that has no other entries.
    static func shownValue(of object: CausalObject) -> Sibling? {
        if object.siblings.count == 1 {
            let sole = object.siblings[0]
            return sole.isRemovedRank ? nil : sole
        }
        func rank(_ sibling: Sibling) -> ValueRank {
            ValueRank(self.rank(ofValue: sibling.payload) ?? HybridTime(rawValue: 0), of: sibling.dot)
        }
        return withoutRemoved(object).siblings.max { rank($0) < rank($1) }
    }
}

/// The ranked values and the removed ranks of one object.
package struct RankedEntries {
    private var values: [ValueRank] = []
    package private(set) var removals: [(dot: Dot, removed: RemovedRank)] = []

    package init(of object: CausalObject, _ type: any Ranked.Type) {
        object.siblings.candidates(kinds: 1, by: type).visit { sibling in
            if sibling.isRemovedRank {
                if let removed = RemovedRank(sibling.payload) { removals.append((sibling.dot, removed)) }
            } else if !sibling.isTTLMark, let rank = type.rank(ofValue: sibling.payload) {
                values.append(ValueRank(rank, of: sibling.dot))
            }
        }
    }

    private var greatestRemoved: ValueRank? { removals.map(\.removed.value).max() }

    /// The rank that a further value must reach.
    package var greatest: HybridTime? { (values + removals.map(\.removed.value)).max()?.rank }

    /// The removed ranks and the values that they hide, ascending.
    package var removed: [Dot] { (removals.map(\.dot) + losers(to: greatestRemoved)).sorted() }

    private func losers(to winner: ValueRank?) -> [Dot] {
        winner.map { values.filter($0.takesAlong).map(\.dot) } ?? []
    }

    /// These expired dots, and the values that had lost to one of them; ascending.
    package func withLosers(_ expired: [Dot]) -> [Dot] {
        Set(expired + losers(to: values.filter { expired.contains($0.dot) }.max())).sorted()
    }

    /// The values that lose to a value which `observed` covers, ascending. A delete takes them too.
    package func outranked(by observed: VersionVector) -> [Dot] {
        guard let seen = values.filter({ observed.covers($0.dot) }).max() else { return [] }
        return values.filter { $0 < seen }.map(\.dot)
    }

    /// What a write must do besides, if it drops ranked entries and assigns no value.
    ///
    /// - Parameter isFinal: whether every value that loses to this one has arrived.
    /// - Returns: more dots to drop, and the rank to leave. Nil if the write drops no ranked entry.
    package func removal(dropping isDropped: (Dot) -> Bool, isFinal: (ValueRank) -> Bool)
        -> (drops: [Dot], rank: ValueRank?)?
    {
        let dropped = values.filter { isDropped($0.dot) }
        guard !dropped.isEmpty || removals.contains(where: { isDropped($0.dot) }),
            let top = (dropped + removals.map(\.removed.value)).max()
        else { return nil }
        let drops = (removals.map(\.dot) + losers(to: top)).filter { !isDropped($0) }.sorted()
        // Nothing loses to the rank 0, and a value that stays hides all that the removed one did.
        let isNeeded =
            top.rank.rawValue > 0
            && !values.contains { $0.rank >= top.rank && !isDropped($0.dot) && !top.takesAlong($0) }
            && (!removals.isEmpty || !isFinal(top))
        return (drops, isNeeded ? top : nil)
    }
}

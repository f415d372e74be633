// Decides whether a removal leaves the rank of its value, and when that entry may go (docs/internals/types.md, "Removed ranks").
//
// What must hold: **a rank is forgotten only where every value that loses to it has arrived.** An owner mints such a value before it
// has seen the winner, so its advert of the winner names that value. A fallback mints it before the winner's time, and its hint has
// reached an owner three rounds later (Rules, section 4, rule 8).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// Knows what the other owners may still bring.
package struct RemovedRanks {
    private let view: ClusterView
    private let clocks: ReplicaClocks

    private static let roundsOfHints: UInt64 = 3

    package init(_ view: ClusterView, _ clocks: ReplicaClocks) { (self.view, self.clocks) = (view, clocks) }

    /// What a write that assigns no value must drop besides, and the entry that it must add. Nil if it drops no ranked entry.
    func removal(from object: CausalObject, _ type: any Ranked.Type, in group: Group, dropping isDropped: (Dot) -> Bool)
        -> (drops: [Dot], entry: ByteBuffer?)?
    {
        let removal = RankedEntries(of: object, type).removal(dropping: isDropped) { value in
            view.rounds.first(begunAfter: value.rank.wall).map { hasAll(before: value.dot, and: $0, in: group) }
                ?? false
        }
        return removal.map { ($0.drops, $0.rank.map { RemovedRank($0, round: view.rounds.current).payload }) }
    }

    /// The change that drops the removed ranks and what they hide; nil while one of them is needed.
    package func discharge(of entries: RankedEntries, in group: Group) -> TypeChange? {
        // Another member may have been one round ahead of the minter.
        guard entries.removals.allSatisfy({ hasAll(before: $0.dot, and: $0.removed.round &+ 1, in: group) }) else {
            return nil
        }
        return TypeChange(drops: entries.removed)
    }

    /// Whether all is here that an owner minted before it had the dot, and that a fallback minted up to that round.
    private func hasAll(before dot: Dot, and round: UInt64, in group: Group) -> Bool {
        guard view.owns(group), view.layout.handover(in: group) == nil,
            let adverts = clocks[group].caughtUpAdverts(of: view.otherOwners(of: group), in: view.rounds.current)
        else { return false }
        return adverts.round >= round &+ Self.roundsOfHints && adverts.clocks.allSatisfy { $0.contains(dot) }
    }
}

// This replica's identity, and the dots that it mints. No dot is ever minted twice (INV 1).

import CoterieCausality
import CoteriePrimitives

/// The identity and the counters of one node. Counters are per group and identity, shared by all keys of the group.
package struct Minter {
    package private(set) var identity: ReplicaID
    private var counters = GroupTable<UInt64>()
    /// Of the identity `identity.ordered`.
    private var orderedCounters = GroupTable<UInt64>()

    init(member: MemberNumber, nonce: UInt64) {
        identity = ReplicaID(member: member, incarnation: Incarnation(nonce: nonce))
    }

    /// For the mutant `OmittedRule.incarnation`: continues the store's first identity, with the counters that the store knows.
    init(goingOnIn store: UInt64, of member: MemberNumber, _ clocks: ReplicaClocks) {
        self.init(member: member, nonce: store)
        for group in clocks.known { counters[group, default: 0] = clocks.clock(of: group).last(of: identity) }
    }

    /// The last plain counter minted in a group; 0 for none.
    private func last(in group: Group) -> UInt64 { counters[group] ?? 0 }

    /// The last plain dot and the last ordered dot of a group, as far as there are any.
    func lastDots(in group: Group) -> [Dot] {
        [(identity, counters[group]), (identity.ordered, orderedCounters[group])].compactMap { replica, counter in
            counter.flatMap { $0 > 0 ? Dot(replica, $0) : nil }
        }
    }

    /// Whether a further dot of the group, plain or ordered, would cover an earlier one.
    package func hasMinted(in group: Group) -> Bool { !lastDots(in: group).isEmpty }

    /// The dot that is minted next.
    func next(in group: Group) -> Dot { Dot(identity, last(in: group) + 1) }

    /// Mints one or more new dots.
    mutating func mint(_ count: Int = 1, in group: Group) -> DotRun {
        let run = DotRun(next(in: group), count: count)
        counters[group, default: 0] = run.last.counter
        return run
    }

    /// The first dot of the next ordered batch.
    func nextOrdered(in group: Group) -> Dot { Dot(identity.ordered, (orderedCounters[group] ?? 0) + 1) }

    /// The dots up to this one are in a batch that was chosen, or may still be.
    mutating func spend(upTo dot: Dot, in group: Group) {
        if dot.replica == identity.ordered {
            orderedCounters[group, default: 0] = max(orderedCounters[group] ?? 0, dot.counter)
        } else if dot.replica == identity {
            counters[group, default: 0] = max(last(in: group), dot.counter)
        }
    }

    /// Whether a vector names an event of this identity that was never minted: then state was lost (INV 2).
    package func isAhead(_ vector: VersionVector, in group: Group) -> Bool {
        let known = vector[identity]
        return known > 0 && known > last(in: group)
    }

    /// Takes a new incarnation. Earlier dots belong to another identity from now on.
    mutating func renew() {
        identity = ReplicaID(member: identity.member, incarnation: identity.incarnation.next)
        (counters, orderedCounters) = (GroupTable(), GroupTable())
    }
}

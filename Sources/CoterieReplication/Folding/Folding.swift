// Which objects may be worth folding, and since when this replica is who it is.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// What a node remembers of folding. Lost with a restart: the next update of a key brings it back.
struct Folding {
    /// In the order in which they came, each once.
    private var candidates: [KeptKey] = []
    private var known: Set<KeptKey> = []
    /// The identity that the node had at the last tick, and its round when that began.
    private var identity: ReplicaID?
    private(set) var since: UInt64 = 0
    /// The same of the layout.
    private var epoch: Epoch?
    private(set) var epochSince: UInt64 = 0

    /// More are not remembered.
    static let limit = 65_536

    var isEmpty: Bool { candidates.isEmpty }

    /// An update of a key comes to this owner.
    mutating func note(
        _ object: CausalObject, _ rule: TypeRule, _ minter: ReplicaID, _ group: Group, _ key: ObjectKey,
        _ settings: ReplicationSettings
    ) {
        guard candidates.count < Self.limit, rule.isWorthFolding(object, by: minter, entries: settings.foldedEntries)
        else { return }
        putBack(KeptKey(group: group, key: key))
    }

    /// Takes out the next ones; those that are not done yet are put back.
    mutating func take(atMost count: Int) -> [KeptKey] {
        let taken = Array(candidates.prefix(count))
        candidates.removeFirst(taken.count)
        known.subtract(taken)
        return taken
    }

    mutating func putBack(_ candidate: KeptKey) {
        if known.insert(candidate).inserted { candidates.append(candidate) }
    }

    /// Notes who the node is now, and under which layout.
    mutating func look(at current: ReplicaID, under layout: Epoch, in round: UInt64) {
        guard round > 0 else { return }
        if identity != current { (identity, since) = (current, round) }
        if epoch != layout { (epoch, epochSince) = (layout, round) }
    }
}

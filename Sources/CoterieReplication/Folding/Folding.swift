// Which objects may be worth folding, and since when this replica is who it is.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// What a node remembers of folding. Lost with a restart: the next update of a key brings it back.
struct Folding {
    var candidates = FoldQueue(limit: Self.limit)
    /// Of such objects, since the last tick.
    private var updates = 0
    /// The identity that the node had at the last tick, and its round when that began.
    private var identity: ReplicaID?
    private(set) var since: UInt64 = 0
    /// The same of the layout.
    private var epoch: Epoch?
    private(set) var epochSince: UInt64 = 0

    /// The time at the last tick; nil unless a majority had confirmed it.
    var time: WallTime?

    /// More are not remembered.
    static let limit = 65_536
    /// So many are looked at in a tick where the budget has room, and in any case one for each so many updates. Each update of a small object
    /// takes time with all its entries, so folding must keep pace; but a fold is two writes, and may gain only two entries.
    private static let pace = (looks: 256, updates: 8)

    /// An update of a key comes to this owner.
    mutating func note(
        _ object: CausalObject, _ rule: TypeRule, _ minter: ReplicaID, _ group: Group, _ key: ObjectKey,
        _ settings: ReplicationSettings
    ) {
        guard rule.isWorthFolding(object, by: minter, entries: settings.foldedEntries) else { return }
        updates += 1
        candidates.append(KeptKey(group: group, key: key))
    }

    /// The tick.
    mutating func lookAgain(hasBudget: Bool) {
        candidates.lookAgain(atMost: (hasBudget ? Self.pace.looks : 0) + updates / Self.pace.updates)
        updates = 0
    }

    /// Notes who the node is now, and under which layout.
    mutating func look(at current: ReplicaID, under layout: Epoch, in round: UInt64) {
        guard round > 0 else { return }
        if identity != current { (identity, since) = (current, round) }
        if epoch != layout { (epoch, epochSince) = (layout, round) }
    }
}

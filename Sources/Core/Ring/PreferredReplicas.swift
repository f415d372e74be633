// The owners that a write *counts on*. A write waits for W of its N owners. The other owners are *spared*: their stores and replies may
// leave with the next message. A process that is not woken takes no CPU from requests, and one fsync covers more writes. So a node counts
// on the same owners whenever it can. The coordinator and the lab's model both follow this rule.
//
// What must hold:
//   - W owners are sent the write at once, and the others have it durably a few milliseconds later. So a silent owner delays a write by no
//     more than that, and is soon not counted on.
//   - A write counts on all owners if W is no majority, because only reads that overlap its quorum see no difference.
//   - It also counts on all if any owner is away or slow, or if members are in several zones: the quorum then forms from whoever
//     answers first, and other zones' local reads lag by no more than the link.
//   - An update of a counter, set or map is sent to all owners at once, because the next update acts on what its owner holds. The update is
//     visible before any fsync, so the fsync waits instead.

import CoteriePrimitives

/// The owners that one write counts on.
package struct PreferredReplicas {
    /// One bit for each other owner, by its index in the preference list; 0 if no owner is spared.
    package private(set) var countedOn: UInt32 = 0
    /// Whether the write spares the slot in handover, which counts only when two nodes have the write.
    package let sparesSuccessor: Bool

    /// O(owners²).
    /// - Parameters:
    ///   - most: how many acknowledgements meet w and all other counts.
    ///   - handedOver: the place of the slot that has a successor.
    package init(_ owners: [MemberNumber], w: Int, most: Int, handedOver: Int?, at me: MemberNumber, sparesNone: Bool) {
        let sparesNone = sparesNone || most >= owners.count || w * 2 <= owners.count
        let spared = sparesNone ? nil : handedOver
        sparesSuccessor = spared != nil
        guard !sparesNone else { return }
        let wanted = spared.map { owners[$0] == me } == true ? most : most - 1
        // Prefer the members whose numbers follow this node's, cyclically, so that all members are counted on equally often.
        func distance(_ place: Int) -> UInt32 { owners[place].rawValue &- me.rawValue }
        func isCandidate(_ place: Int) -> Bool { place != spared && owners[place] != me }
        for place in owners.indices where isCandidate(place) {
            let nearer = owners.indices.count { isCandidate($0) && distance($0) < distance(place) }
            if nearer < wanted { countedOn |= 1 << place }
        }
    }

    /// Whether the other owner at this index is spared.
    package func spares(_ place: Int) -> Bool { countedOn != 0 && countedOn & 1 << place == 0 }
}

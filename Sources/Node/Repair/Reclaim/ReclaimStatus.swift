// How far the deletes of a node are, and what holds them up, by name: for an operator.

import CoterieCausality
import CoteriePrimitives
import CoterieRing

/// Rounds and tombstones of one node.
public struct ReclaimStatus: Equatable, Sendable {
    /// The round that the node has reached durably; 0: its store is new or was lost, and it knows none yet.
    public var round: UInt64 = 0
    /// Up to where somebody wants all to move; nobody moves where that is no more than `round`.
    public var wantedRound: UInt64 = 0
    /// Tombstones of which some owner may lack an event, and those that rest until all are rounds further.
    public var waiting = 0
    public var resting = 0
    /// Keys in which this node is to discharge notes of removed sums. Those that were deleted become tombstones by that.
    public var noted = 0
    /// Whether the store's keys are being looked through for tombstones.
    public var isWalking = false
    /// Owners that have not told that they have what the first of the waiting tombstones need. Ascending.
    public var unadvertised: [MemberNumber] = []
    /// Members that have not reached the node's round, where it is to go on. Ascending.
    public var behind: [MemberNumber] = []
    /// How long the node has been in its round; nil: since before its start.
    public var since: TimeSpan?
}

// What a node says of its peers.

import CoterieMembership
import CoteriePrimitives

/// One peer, as seen from a node.
public struct PeerStatus: Equatable, Sendable {
    public var member: MemberNumber
    public var state: MemberStatus
    /// How long it has been in that state.
    public var since: TimeSpan
    /// Why; nil: it has been so since this node's start.
    public var cause: MemberChange.Cause?
    /// Of a suspect: whose probes of it failed, and when it is dead if it does not refute that.
    public var accusers: [MemberNumber] = []
    public var deadIn: TimeSpan?
    public var isConnected: Bool
    /// Its own counter of refutations, as far as it is known here.
    public var refutation: UInt64
    /// By how much its wall clock leads this node's, as far as it is known.
    public var clockAhead: TimeSpan?
}

/// The membership as one node sees it.
public struct MembershipStatus: Equatable, Sendable {
    public var counters: MembershipCounters
    /// So many times as long as usual it waits for answers, because it seems slow itself; 1 is healthy.
    public var healthMultiplier: Int
    /// The node's own refutation number.
    public var refutation: UInt64
    /// Claims that wait to be told to others.
    public var pendingNews: Int
}

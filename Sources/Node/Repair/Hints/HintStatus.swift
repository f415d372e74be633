// The hint part of a node's status: for whom hints are kept, how many, since when, and why they are not delivered (INV 31).

import CoteriePrimitives
import CoterieWire

/// The hints for one target.
public struct HintStatus: Equatable, Sendable {
    public var target: MemberNumber
    public var count: Int
    public var bytes: Int
    /// For how long the target has continuously had hints; nil if since the node's start or longer.
    public var since: TimeSpan?
    /// The oldest round of the hints' content.
    public var oldestRound: UInt64
    public var underWay: Int
    /// Hints that the target refuses for their content.
    public var refused: Int
    /// What the hints wait for, in words for an operator; empty while they are being delivered.
    public var waitsFor: String
}

// What a node says of the hints that it keeps: for whom, how many, since when, and why they are still there (INV 31).

import CoteriePrimitives
import CoterieWire

/// The hints for one target.
public struct HintStatus: Equatable, Sendable {
    public var target: MemberNumber
    public var count: Int
    public var bytes: Int
    /// For how long there have been any without a break; nil: since the node's start, or longer.
    public var since: TimeSpan?
    /// The oldest round of their content.
    public var oldestRound: UInt64
    public var underWay: Int
    /// Those that the target refuses for what they hold.
    public var refused: Int
    /// What they wait for, in words for an operator; empty while they are being delivered.
    public var waitsFor: String
}

// How members decide the next version of the layout: single-decree Paxos for each version. What must hold, and why, is
// written down in LayoutChain.swift of CoterieControl.

import CoteriePrimitives
import NIOCore

/// One attempt to decide a version. Totally ordered; no two proposers share one, nor two lives of a proposer.
public struct Ballot: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// From 1.
    public var number: UInt64
    /// The start nonce of the proposer's life.
    public var nonce: UInt64

    public init(number: UInt64, nonce: UInt64) {
        self.number = number
        self.nonce = nonce
    }

    /// Less than all others: no ballot.
    public static let none = Ballot(number: 0, nonce: 0)

    public static func < (a: Self, b: Self) -> Bool { a.number != b.number ? a.number < b.number : a.nonce < b.nonce }

    public var description: String { "\(number).\(String(nonce, radix: 36).prefix(4))" }
}

/// "Promise me to take part in no ballot below this one." To all voters.
public struct Prepare: Hashable, Sendable {
    /// The version to be decided: one more than the newest that the sender knows.
    public var epoch: Epoch
    public var ballot: Ballot
    /// The sender is a voter that lost its store, and asks to vote again: it proposes nothing.
    public var restores: Bool
    /// The receiver's promise counts only if it got its vote back by this, or later: another voter has heard it ask so.
    public var demanded: Restoration

    public init(epoch: Epoch, ballot: Ballot, restores: Bool = false, demanded: Restoration = .none) {
        self.epoch = epoch
        self.ballot = ballot
        self.restores = restores
        self.demanded = demanded
    }
}

/// A voter's durable answer to `Prepare`.
public struct Promised: Hashable, Sendable {
    public enum Outcome: Hashable, Sendable {
        case promised(Pledge)
        /// It has promised that higher ballot.
        case refused(Ballot)
        /// It has lost its vote with its store. This counts for nothing; it tells the asker that the voter is not just silent.
        case voteless
    }
    public var epoch: Epoch
    public var ballot: Ballot
    public var outcome: Outcome

    public init(epoch: Epoch, ballot: Ballot, outcome: Outcome) {
        self.epoch = epoch
        self.ballot = ballot
        self.outcome = outcome
    }
}

/// What a voter tells with its promise.
public struct Pledge: Hashable, Sendable {
    /// The last layout that it has accepted for this version.
    public var accepted: AcceptedLayout?
    /// How it got its own vote back the last time; `none`: it never lost it.
    public var restored: Restoration
    /// Voters of which it knows that they got their vote back, ascending: what they said before counts no more.
    public var others: [RestoredVoter]

    public init(accepted: AcceptedLayout? = nil, restored: Restoration = .none, others: [RestoredVoter] = []) {
        self.accepted = accepted
        self.restored = restored
        self.others = others
    }
}

/// A layout that a voter has accepted, and in which ballot.
public struct AcceptedLayout: Hashable, Sendable {
    public var ballot: Ballot
    /// `Layout.encoded()`.
    public var layout: ByteBuffer

    public init(ballot: Ballot, layout: ByteBuffer) {
        self.ballot = ballot
        self.layout = layout
    }
}

/// By which ballot a voter that had lost its store got its vote back, and which version was being decided. Of two that one voter
/// had, the later is the greater.
public struct Restoration: Hashable, Comparable, Sendable {
    public var epoch: Epoch
    public var ballot: Ballot

    public init(epoch: Epoch, ballot: Ballot) {
        self.epoch = epoch
        self.ballot = ballot
    }

    /// Less than all others.
    public static let none = Restoration(epoch: Epoch(0), ballot: .none)

    public static func < (a: Self, b: Self) -> Bool { a.epoch != b.epoch ? a.epoch < b.epoch : a.ballot < b.ballot }
}

/// A voter that lost its store and votes again.
public struct RestoredVoter: Hashable, Sendable {
    public var member: MemberNumber
    public var restored: Restoration

    public init(_ member: MemberNumber, _ restored: Restoration) {
        self.member = member
        self.restored = restored
    }
}

/// "Accept this layout." To all voters, once a majority has promised the ballot.
public struct Accept: Hashable, Sendable {
    public var epoch: Epoch
    public var ballot: Ballot
    /// `Layout.encoded()`, of that epoch.
    public var layout: ByteBuffer

    public init(epoch: Epoch, ballot: Ballot, layout: ByteBuffer) {
        self.epoch = epoch
        self.ballot = ballot
        self.layout = layout
    }
}

/// A voter's durable answer to `Accept`. Once a majority has accepted one ballot, its layout is the version.
public struct Accepted: Hashable, Sendable {
    public var epoch: Epoch
    public var ballot: Ballot
    /// The higher ballot for which it did not accept; nil: it did.
    public var refused: Ballot?

    public init(epoch: Epoch, ballot: Ballot, refused: Ballot? = nil) {
        self.epoch = epoch
        self.ballot = ballot
        self.refused = refused
    }
}

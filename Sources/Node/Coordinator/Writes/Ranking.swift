// What an owner knows of the other owners before it mints an assignment (Ranker.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// One write's progress towards covering what a majority of the owners holds.
struct Ranking {
    enum Stage {
        /// Can transition to: `asking`, `read` (after the read of a condition).
        case unasked
        /// The other owners are asked for their contexts. Can transition to: `answered`, `mustRead`, `byClock`.
        case asking
        /// A majority has sent its contexts. Can transition to: `mustRead` (the local object lacks some of them).
        case answered
        /// The objects of a majority are to be read. Can transition to: `read`, `byClock`.
        case mustRead
        /// Can transition to: `byClock` (the store did not take what was read).
        case read
        /// No majority was heard: the clock ranks the write against what this owner has not seen.
        case byClock
    }

    var stage = Stage.unasked
    /// What the local object must cover before the write is minted.
    private(set) var required = VersionVector()
    /// One bit for each owner that has answered, by its place in the preference list.
    private var answered: UInt32 = 0
    /// Until when the write waits for missing events of a large object, which are probably on their way.
    var awaitsEventsUntil: Instant?

    var isRanked: Bool { stage == .answered || stage == .read }

    func hasAnswered(_ place: Int) -> Bool { answered & 1 << place != 0 }

    /// Takes another owner's context. The minter itself is one of the majority.
    mutating func add(_ context: VersionVector, from place: Int, of owners: Int) {
        if required.isEmpty { required = context } else { required.merge(context) }
        answered |= 1 << place
        if answered.nonzeroBitCount >= owners / 2 { stage = .answered }
    }

    /// Takes the merge of a majority's objects. A tombstone need not be covered: this owner may have reclaimed it.
    mutating func hasRead(_ merged: CausalObject) {
        stage = .read
        required = merged.siblings.isEmpty ? VersionVector() : merged.context
    }

    mutating func giveUp() {
        stage = .byClock
        required = VersionVector()
    }
}

// A *round* is a counter that all members advance together, so that old data can be told from new without a clock (design, section 4, rule
// 8). The idea is that of epoch-based reclamation (Fraser, "Practical lock-freedom", 2004).
//
// What must hold: **no member is more than one round behind another.** A member advances only when it knows that all others have durably
// reached its round. Every object travels with the round in which it left a store, and a member refuses objects from before the round
// preceding its own. So an object that is two rounds older than the slowest member arrives nowhere, however long it was delayed.
//
// Nothing here depends on time. The pause between two rounds only saves work.

import CoterieNodeBase
import CoteriePrimitives

/// What one member knows of all members' rounds.
package struct Rounds: Equatable {
    /// After so many rounds nothing arrives any more that was on its way. Two are proved unsafe; four suffice if no store is rolled back.
    package static let rest: UInt64 = 5

    /// This member's durable round. 0: the store is new or was lost, and takes no object until the peers have reported their rounds.
    package internal(set) var current: UInt64 = 0
    /// The round that is being made durable.
    package internal(set) var pending: UInt64?
    /// The round to which an old copy of the store jumps.
    var target: UInt64 = 0
    /// The round that each other member has reported in this epoch.
    package private(set) var heard = MemberTable<UInt64>()
    /// The highest round that any member wants all to reach.
    package private(set) var wanted: UInt64 = 0
    /// When the current round was reached; nil: before this incarnation.
    package internal(set) var since: Instant?

    /// When the last rounds up to the current one were reached, by this member's clock.
    private var beginnings: [WallTime] = []

    mutating func reach(_ round: UInt64, _ now: Now) {
        beginnings = (round == current + 1 ? beginnings.suffix(Int(Self.rest)) : []) + [now.wall]
        (current, since) = (round, now.monotonic)
    }

    /// The first round that is remembered to have begun after that time.
    package func first(begunAfter time: WallTime) -> UInt64? {
        beginnings.firstIndex { $0 > time }.map { current - UInt64(beginnings.count - 1 - $0) }
    }

    /// Whether content that left a store in that round may have been overwritten everywhere since.
    func isTooOld(_ round: UInt64) -> Bool { current == 0 || round < current - 1 }

    /// A member's round only grows within one of its incarnations.
    mutating func hear(_ round: UInt64, of member: MemberNumber) { heard[member] = max(heard[member] ?? 0, round) }

    /// The member has a new incarnation, perhaps with another store, and will report again.
    package mutating func forget(_ member: MemberNumber) { heard[member] = nil }

    /// In a new epoch all members report again.
    mutating func forgetAll() { heard = MemberTable() }

    mutating func want(_ round: UInt64) { wanted = max(wanted, round) }

    /// The members that are not known to have reached this member's round, ascending.
    package func behind(of members: [MemberNumber]) -> [MemberNumber] {
        members.filter { (heard[$0] ?? 0) < current }
    }

    /// Whether another member's round proves that this store is an old copy. That member advanced only after this one had reported at least
    /// the preceding round.
    func hasGoneBack(others: [MemberNumber]) -> Bool {
        current > 0 && others.contains { (heard[$0] ?? 0) > current + 1 }
    }

    /// Whether the store is an old copy whose jump is not durable yet.
    var isJumping: Bool { target > current }

    /// Whether `next` can return a round.
    var isMoving: Bool {
        current > 0 && pending == nil && (isJumping || wanted > current || heard.values.contains { $0 > current + 1 })
    }

    /// The round to move to now, if any.
    ///
    /// - Parameters:
    ///   - others: all other members.
    ///   - oldestHint: the round of the oldest hint that is kept here; nil without hints.
    func next(others: [MemberNumber], oldestHint: UInt64?) -> UInt64? {
        guard isMoving else { return nil }
        if hasGoneBack(others: others) { return max(target, (others.compactMap { heard[$0] }.max() ?? 1) - 1) }
        if isJumping { return target }
        guard wanted > current, behind(of: others).isEmpty else { return nil }
        if let oldestHint, oldestHint < current { return nil }
        return current + 1
    }
}

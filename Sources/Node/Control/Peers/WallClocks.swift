// Compares the members' wall clocks. The majority's time bounds the time that a node uses.
//
// Of concurrent `lww` or `register` values, the one with the later hybrid time is shown. A clock that is an hour ahead would win for an
// hour, and one that is behind would always lose. So a node uses its own clock only while that is within `maxClockSkew` of the majority's,
// and the majority's time otherwise. Two clocks that differ do not show which is wrong: with fewer than three members nothing is corrected,
// and both nodes report the difference.
//
// A write that has seen another is later than it, whatever the clocks say (INV 10). Expiry does depend on the time, and waits until a
// majority confirms it (`Expiry`).
//
// Each clock is kept as its *lead* over this node's monotonic clock, so that a jump of the local wall clock shows at once.

import CoterieNodeBase
import CoteriePrimitives

/// What a node knows of all members' wall clocks, in milliseconds.
public struct WallClocks {
    /// A member's last reported clock.
    private struct Reading {
        /// The lead over this node's monotonic clock.
        let lead: Int64
        let at: Instant
    }

    private var readings = MemberTable<Reading>()
    private let most: Int64
    /// The bounds on the local lead that a majority of the known clocks sets.
    private var others: ClosedRange<Int64>?
    private var own: Int64 = 0
    /// What is added to the local clock.
    private(set) var correction: Int64 = 0
    private var wrongSince: Instant?
    private var isTold = false
    /// Whether, give or take `maxClockSkew`, a majority of the clocks has reached the time that `bounded` returned last, and a majority
    /// has not passed it.
    private(set) var isAgreed = false
    /// After the first agreement, members that were never heard do not count: a joining node must not stop expiry.
    private var wasAgreed = false
    /// The local lead and the member count for which `isAgreed` was computed; nil after a new reading.
    private var judged: (lead: Int64, members: Int)?
    /// Whether requests that wait for `isAgreed` should look again.
    var hasProgressed = false
    private var startedAt: Instant?

    /// A delayed message makes its sender's clock seem behind. So a reading with a greater lead is kept for this long.
    private static let memory = TimeSpan.seconds(10)
    /// A wrong clock is reported only after this long. A machine that has slept learns the others' clocks from their next messages.
    private static let patience = TimeSpan.seconds(5)
    /// The local lead jitters by rounding. Changes this small do not recompute `isAgreed`.
    private static let jitter: Int64 = 2
    /// The largest value that a hybrid time can hold.
    private static let longest: Int64 = 1 << 48

    package init(most: TimeSpan) { self.most = most.milliseconds }

    // MARK: The time

    /// The time, corrected by the majority's clocks. Also updates `isAgreed`.
    /// - Parameter members: the size of the cluster, including this node.
    package mutating func bounded(_ now: Now, members: Int) -> Now {
        own = Self.lead(of: now.wall, at: now.monotonic)
        correction = correction(of: own)
        if judged.map({ abs($0.lead - own) > Self.jitter || $0.members != members }) ?? true {
            judge(members: members, at: now.monotonic)
        }
        return correction == 0 ? now : Now(monotonic: now.monotonic, wall: now.wall + correction)
    }

    private mutating func judge(members: Int, at now: Instant) {
        startedAt = startedAt ?? now
        judged = (own, members)
        if !isAgreed { hasProgressed = true }
        let (leads, time) = (readings.values.map(\.lead) + [own], own + correction)
        let majority = (wasAgreed ? leads.count : members) / 2 + 1
        let reached = leads.count(where: { $0 >= time - most })
        let notPassed = leads.count(where: { $0 <= time + most })
        isAgreed = min(reached, notPassed) >= majority
        if isAgreed { wasAgreed = true }
    }

    /// For how long this node has run.
    package func age(at now: Instant) -> TimeSpan { now - (startedAt ?? now) }

    /// The time that `bounded` would return, without changing any state.
    public func time(at now: Now) -> WallTime {
        now.wall + correction(of: Self.lead(of: now.wall, at: now.monotonic))
    }

    /// The local clock's reading for a time that `bounded` returned.
    func uncorrected(_ now: Now) -> WallTime { now.wall + -correction }

    private func correction(of lead: Int64) -> Int64 {
        guard let others, lead < others.lowerBound - most || lead > others.upperBound + most, readings.count > 1
        else { return 0 }
        // Correct fully: a clock that stayed `most` ahead would expire keys that much too early.
        return min(max(lead, others.lowerBound), others.upperBound) - lead
    }

    // MARK: Other members

    /// Records the time that a member has reported.
    mutating func hear(_ wall: WallTime, from member: MemberNumber, at now: Instant) {
        let lead = Self.lead(of: wall, at: now)
        if let known = readings[member], known.lead >= lead, now - known.at < Self.memory { return }
        readings[member] = Reading(lead: lead, at: now)
        compare()
    }

    package mutating func forget(_ member: MemberNumber) {
        readings[member] = nil
        compare()
    }

    private mutating func compare() {
        judged = nil
        let leads = readings.values.map(\.lead).sorted()
        // A majority of all known clocks, including the local one. A single other clock is compared, but not followed.
        let majority = min((leads.count + 1) / 2 + 1, leads.count)
        others = leads.isEmpty ? nil : leads[leads.count - majority] ... leads[majority - 1]
    }

    private static func lead(of wall: WallTime, at now: Instant) -> Int64 {
        min(max(0, wall.milliseconds), longest) - now.nanoseconds / 1_000_000
    }

    // MARK: Status

    /// By how much the local clock leads the majority's; nil if the difference is allowed.
    package var ahead: TimeSpan? {
        guard let others else { return nil }
        if own > others.upperBound + most { return .milliseconds(own - others.upperBound) }
        if own < others.lowerBound - most { return .milliseconds(own - others.lowerBound) }
        return nil
    }

    /// By how much a member's clock leads the local one, if that is known.
    package func lead(of member: MemberNumber) -> TimeSpan? { readings[member].map { .milliseconds($0.lead - own) } }

    /// The log event to emit, if any: once when the local clock is wrong, and once when it is right again.
    mutating func news(at now: Instant) -> Note? {
        guard let ahead else {
            wrongSince = nil
            guard isTold else { return nil }
            isTold = false
            return .clockIsRight
        }
        let since = wrongSince ?? now
        wrongSince = since
        guard !isTold, now - since >= Self.patience else { return nil }
        isTold = true
        return .clockIsWrong(ahead: ahead)
    }
}

extension WallTime {
    fileprivate static func + (time: WallTime, milliseconds: Int64) -> WallTime {
        WallTime(milliseconds: time.milliseconds + milliseconds)
    }
}

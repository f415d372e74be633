// The members' wall clocks, compared: what most of them say bounds what a node takes for the time.
//
// Of concurrent values of the types `lww` and `register` the one with the later hybrid time is shown. A clock that is an
// hour ahead would win for an hour over all that the others write; one that is behind would lose to everybody. So a node
// follows its own clock only while it is within `maxClockSkew` of those of most members, and theirs otherwise. Two clocks that
// differ do not tell which of them is wrong: with fewer than three members nothing is corrected, and both say that they differ.
// A write that has seen another is later than it whatever the clocks say (INV 10). Expiry does rest on the time, and waits
// until a majority confirms it (Expiry.swift).
//
// Clocks are kept as their lead over the monotonic one of this node, so that a jump of its wall clock is seen at once.

import CoterieNodeBase
import CoteriePrimitives

/// What a node knows of the wall clocks of all. In milliseconds.
public struct WallClocks {
    /// A clock as its member told it last.
    private struct Reading {
        /// Over this node's monotonic clock.
        let lead: Int64
        let at: Instant
    }

    private var readings = MemberTable<Reading>()
    private let most: Int64
    /// Whoever is a majority with this node lies between these.
    private var others: ClosedRange<Int64>?
    private var own: Int64 = 0
    /// What is added to the own clock.
    private(set) var correction: Int64 = 0
    private var wrongSince: Instant?
    private var isTold = false
    /// Whether, give or take `maxClockSkew`, a majority of the clocks has reached the time that `bounded` returned last, and a majority
    /// has not passed it.
    private(set) var isAgreed = false
    /// Once it was, members that have never been heard do not count: a node that joins must not stop expiry.
    private var wasAgreed = false
    /// The own lead and the number of members for which `isAgreed` holds; nil after a new reading.
    private var judged: (lead: Int64, members: Int)?
    /// Whether requests that wait for `isAgreed` should look again.
    var hasProgressed = false
    private var startedAt: Instant?

    /// A message that was long under way makes its sender's clock seem behind: for so long a better one counts.
    private static let memory = TimeSpan.seconds(10)
    /// A machine that slept knows the others' clocks after their next messages: nothing is said of what is over by then.
    private static let patience = TimeSpan.seconds(5)
    /// The own lead jitters by rounding; smaller changes are not judged anew.
    private static let jitter: Int64 = 2
    /// What a hybrid time can hold.
    private static let longest: Int64 = 1 << 48

    package init(most: TimeSpan) { self.most = most.milliseconds }

    // MARK: The time

    /// The time with what the others say of it taken into account; notes how the own clock stands.
    /// - Parameter members: of the cluster, this node included.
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

    /// The time as `bounded` gives it, for somebody who only looks.
    public func time(at now: Now) -> WallTime {
        now.wall + correction(of: Self.lead(of: now.wall, at: now.monotonic))
    }

    /// The own clock as it is, of a time that was bounded.
    func uncorrected(_ now: Now) -> WallTime { now.wall + -correction }

    private func correction(of lead: Int64) -> Int64 {
        guard let others, lead < others.lowerBound - most || lead > others.upperBound + most, readings.count > 1
        else { return 0 }
        // All the way: a clock that stayed `most` ahead would expire keys that much too early.
        return min(max(lead, others.lowerBound), others.upperBound) - lead
    }

    // MARK: The others

    /// A member has told its time.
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
        // Of all members that are known, this one included; one other alone is heard, and not followed.
        let majority = min((leads.count + 1) / 2 + 1, leads.count)
        others = leads.isEmpty ? nil : leads[leads.count - majority] ... leads[majority - 1]
    }

    private static func lead(of wall: WallTime, at now: Instant) -> Int64 {
        min(max(0, wall.milliseconds), longest) - now.nanoseconds / 1_000_000
    }

    // MARK: What is said of it

    /// By how much the own clock leads those of most others, where that is more than is allowed.
    package var ahead: TimeSpan? {
        guard let others else { return nil }
        if own > others.upperBound + most { return .milliseconds(own - others.upperBound) }
        if own < others.lowerBound - most { return .milliseconds(own - others.lowerBound) }
        return nil
    }

    /// By how much a member's clock leads the own one, as far as it is known.
    package func lead(of member: MemberNumber) -> TimeSpan? { readings[member].map { .milliseconds($0.lead - own) } }

    /// What the operator is to be told, once each: that the own clock is wrong, and that it is right again.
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

// The state of hint delivery to one target: hints in flight, hints set aside, and the backoff.

import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// The delivery to one target.
struct HintDelivery {
    struct Sent {
        /// The correlation id; nil while the hint's record is being read.
        var exchange: UInt64?
        let at: Instant
        /// The recipients that have not acknowledged the hint yet.
        var left: [MemberNumber] = []
        /// The hint has not been overwritten since it was sent.
        var isCurrent = true
        /// The hint holds an event that this node minted under its present fallback identity.
        var isMintedHere = false
    }

    private(set) var sent: [HintPlace: Sent] = [:]
    /// Hints that the target refuses for their content, with the time of each one's next attempt.
    private(set) var aside: [HintPlace: Instant] = [:]
    /// The walk over the target's hints continues behind this place; nil: at the beginning.
    var position: HintPlace?
    /// The end of the backoff.
    private(set) var until: Instant?
    private(set) var failures = 0
    var window = HintWindow()
    /// The next hint waits for the background budget.
    var waitsForBudget = false
    /// Why the last hint was refused or not answered.
    private(set) var lastRefusal: ErrorCode?

    /// Whether the backoff lasts.
    func isWaiting(at now: Instant) -> Bool { until.map { now < $0 } ?? false }

    /// Whether the hint is in flight or set aside.
    func isBusy(_ place: HintPlace, at now: Instant) -> Bool {
        sent[place] != nil || aside[place].map { now < $0 } ?? false
    }

    mutating func reading(_ place: HintPlace, at now: Instant) { sent[place] = Sent(exchange: nil, at: now) }

    mutating func send(
        _ place: HintPlace, _ exchange: UInt64, to members: [MemberNumber], isMintedHere: Bool, at now: Instant
    ) {
        sent[place] = Sent(exchange: exchange, at: now, left: members, isMintedHere: isMintedHere)
    }

    /// Records one recipient's acknowledgement. Returns true if other recipients have yet to acknowledge.
    mutating func isAcknowledged(_ place: HintPlace, by member: MemberNumber) -> Bool {
        sent[place]?.left.removeAll { $0 == member }
        return sent[place]?.left.isEmpty == false
    }

    /// The hint was overwritten, so the copy in flight is incomplete.
    mutating func changed(_ place: HintPlace) {
        sent[place]?.isCurrent = false
        aside[place] = nil
    }

    /// The hint is no longer in flight.
    mutating func end(_ place: HintPlace) -> Sent? { sent.removeValue(forKey: place) }

    /// The hint was removed. Returns the correlation id of a copy in flight, whose answer must not count for a later hint in the same
    /// place.
    mutating func isGone(_ place: HintPlace) -> UInt64? {
        aside[place] = nil
        return end(place)?.exchange
    }

    mutating func succeeded() {
        failures = 0
        until = nil
        lastRefusal = nil
    }

    /// The target accepts no hints now. The backoff doubles with each failure.
    mutating func failed(_ code: ErrorCode, at now: Instant, _ settings: ReplicationSettings) {
        lastRefusal = code
        if code == .diskFull { window.close() }
        if isWaiting(at: now) { return }  // Hints that were in flight together count as one failure.
        let doubled = settings.hintBackoff.nanoseconds << Int64(min(failures, 20))
        until = now + min(TimeSpan(nanoseconds: doubled), settings.hintBackoffMost)
        failures += 1
    }

    /// The target refuses this hint for its content, so the hint is skipped for a while.
    mutating func setAside(_ place: HintPlace, _ code: ErrorCode, at now: Instant, _ settings: ReplicationSettings) {
        lastRefusal = code
        aside[place] = now + settings.hintBackoffMost
    }

    /// The hints that have been unanswered for at least `age`.
    func unanswered(for age: TimeSpan, at now: Instant) -> [HintPlace] {
        sent.filter { $0.value.exchange != nil && now - $0.value.at >= age }.map(\.key).sorted()
    }
}

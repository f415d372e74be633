// Estimates how far a node is behind. Input has waited about as long as the node's own timers fire late.
//
// A request carries the time that it had left when it was sent. Neither end sees how long it then waits in sockets and event loops, which
// under overload is most of its time. A node that serves expired requests does no useful work, and does not recover while the load lasts
// (metastable failures: Bronson et al., 2021).

import CoteriePrimitives

/// The lateness of a node's timers.
struct Lateness: Equatable {
    /// A measurement is valid for this long, or for the measured lateness if that is longer.
    private static let shelfLife = TimeSpan.milliseconds(250)

    /// A node that is behind measures again after this interval.
    static let lookAgain = TimeSpan.milliseconds(10)
    /// A node that is at most this late is not behind.
    private static let usual = TimeSpan.milliseconds(20)

    private var span = TimeSpan.zero
    private var measured: Instant?

    var isBehind: Bool { span > Self.usual }

    /// Records that a timer has fired.
    mutating func fired(due: Instant, at now: Instant) {
        span = max(.zero, now - due)
        measured = now
    }

    /// Whether this node's load explains so long a wait for an answer. The message waits at both ends, perhaps for one more tick at each.
    func explains(waitSince asked: Instant, at now: Instant) -> Bool { now - asked < estimate(at: now) * 4 }

    /// How long input that arrives now has probably waited.
    func estimate(at now: Instant) -> TimeSpan {
        guard let measured, now - measured <= max(Self.shelfLife, span) else { return .zero }
        return span
    }
}

// Whether writes may count on a replica, another member's or the own one (PreferredReplicas.swift).

import CoteriePrimitives

/// How a replica has kept up with the writes that counted on it.
struct WritePace: Equatable {
    /// A write that takes so long was held up by whom it had counted on.
    private static let usualWrite = TimeSpan.milliseconds(10)
    /// One write that was held up weighs as much as so many that were not.
    private static let weight = 20
    private static let mostHeldUp = 5 * weight
    private static let patience = TimeSpan.seconds(10)

    /// Grows with each write that it held up, shrinks with the others; and until when none counts on it.
    private var writesHeldUp = 0
    private var slowUntil: Instant?
    /// When the last write ended that was counted as held up, and the last that was counted at all.
    private var heldUpUntil = Instant(nanoseconds: 0)
    private var lookedAt = Instant(nanoseconds: 0)

    /// A write that had counted on it has its quorum. Of writes side by side one is looked at: one pause holds up all that are under way,
    /// and says no more of a member for that.
    mutating func wasCountedOn(from asked: Instant, to now: Instant, hasAnswered: Bool) {
        guard !hasAnswered, now - asked >= Self.usualWrite else {
            guard writesHeldUp > 0, now - lookedAt >= Self.usualWrite else { return }
            writesHeldUp -= 1
            lookedAt = now
            return
        }
        guard asked >= heldUpUntil else { return }
        (heldUpUntil, lookedAt) = (now, now)
        writesHeldUp += Self.weight
        guard writesHeldUp > Self.mostHeldUp else { return }
        slowUntil = now + Self.patience
        writesHeldUp = Self.mostHeldUp / 2
    }

    /// It has refused a write, for its disk is full perhaps: the next ones would be refused, too.
    mutating func hasRefused(at now: Instant) { slowUntil = now + Self.patience }

    /// Whether writes may count on it.
    func isQuick(at now: Instant) -> Bool { slowUntil.map { $0 <= now } ?? true }
}

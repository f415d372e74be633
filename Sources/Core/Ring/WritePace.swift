// Decides whether writes may count on a replica, remote or local (`PreferredReplicas`).

import CoteriePrimitives

/// How a replica has kept up with the writes that counted on it.
package struct WritePace: Equatable {
    /// A write that takes this long was delayed by the replicas that it counted on and that have not answered.
    private static let usualWrite = TimeSpan.milliseconds(10)
    /// One delayed write weighs as much as this many prompt ones.
    private static let weight = 20
    private static let mostHeldUp = 5 * weight
    private static let patience = TimeSpan.seconds(10)

    /// A score that rises with each delayed write and falls with the others. No write counts on the replica until `slowUntil`.
    private var writesHeldUp = 0
    private var slowUntil: Instant?
    /// When the last delayed write ended, and when the last write was scored at all.
    private var heldUpUntil = Instant(nanoseconds: 0)
    private var lookedAt = Instant(nanoseconds: 0)

    package init() {}

    /// Scores a write that counted on the replica and has reached its quorum. Of concurrent writes only one is scored, because a single
    /// pause delays all of them.
    package mutating func wasCountedOn(from asked: Instant, to now: Instant, hasAnswered: Bool) {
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

    /// The replica has refused a write. Its disk may be full, so it would refuse the next writes too.
    package mutating func hasRefused(at now: Instant) { slowUntil = now + Self.patience }

    /// Whether writes may count on the replica.
    package func isQuick(at now: Instant) -> Bool { slowUntil.map { $0 <= now } ?? true }
}

// When a holder asks again, and how long an owner lets another one finish its takeover. Safety rests on none of these times.

import CoterieNodeBase
import CoteriePrimitives

/// The timers of one group's holder.
struct Pacing {
    private let settings: (courtesy: TimeSpan, silence: TimeSpan)
    private var generator: SeededGenerator
    /// No takeover begins before this.
    private(set) var notBefore = Instant(nanoseconds: .min)
    /// Takeovers in a row that have failed.
    private var failures = 0
    private(set) var resendAt: Instant?
    private var resends = 0

    private static let longestWait = TimeSpan.seconds(2)

    init(_ node: NodeContext, _ group: Group) {
        settings = (node.settings.hintInterval, node.settings.hintAfter)
        generator = SeededGenerator(seed: node.nonce ^ UInt64(group.partition.rawValue))
    }

    /// Another owner is taking over, or the own takeover has failed. The wait is random, so that two owners do not depose each other
    /// for ever, and it grows until a takeover fits into it also over slow links and disks.
    mutating func yield(hasFailed: Bool, _ now: Now) {
        let least = min(
            settings.courtesy.nanoseconds << min(failures, 12), max(settings.courtesy, Self.longestWait).nanoseconds)
        notBefore = now.monotonic + TimeSpan(nanoseconds: least + Int64(generator.below(Int(least))))
        if hasFailed { failures += 1 }
    }

    /// The other owner has had a batch of commands chosen, so it has had its turn.
    mutating func otherHasSucceeded(_ now: Now) {
        failures = 0
        notBefore = min(notBefore, now.monotonic + TimeSpan(nanoseconds: Int64(generator.below(2_000_000))))
    }

    mutating func hasSucceeded() { (failures, resendAt) = (0, nil) }
    mutating func stopResending() { resendAt = nil }

    /// A step has left. Connections lose nothing while they stand, so it is repeated only slowly.
    mutating func sent(isRepeat: Bool, _ now: Now) {
        resends = isRepeat ? resends + 1 : 0
        resendAt = now.monotonic + TimeSpan(nanoseconds: (settings.silence.nanoseconds / 4) << min(resends, 3))
    }
}

/// Nil stands for never.
func earlier(_ one: Instant?, _ other: Instant?) -> Instant? {
    guard let one, let other else { return one ?? other }
    return min(one, other)
}

// What a type whose values expire needs to know from its node.

import CoteriePrimitives

/// The part of an `Occasion` that concerns TTLs.
package struct ExpiryConditions: Hashable, Sendable {
    /// Whether `Occasion.now` agrees with the clocks of a majority. If not, it cannot tell whether a value has expired.
    package var isClockAgreed = true
    /// False only in a mutant: a new key then inherits a TTL that was left without content.
    package var dropsOrphanedTTL = true
    /// False only in a mutant: an addition then outlives an expiry that has not seen it.
    package var marksAdditions = true

    package init() {}
}

extension WallTime {
    /// Before every deadline. See `ReplicatedType.end(of:)`.
    public static var immediately: WallTime { WallTime(milliseconds: 0) }
}

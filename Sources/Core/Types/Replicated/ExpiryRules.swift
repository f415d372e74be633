// What types whose values expire have in common.

import CoteriePrimitives

/// The rules of RedisTTL.swift that the simulator's mutants leave out.
@usableFromInline
package struct ExpiryRules: Hashable, Sendable {
    /// Without it a new key inherits a TTL that was left without content.
    package var dropsOrphanedTTL = true
    /// Without it an addition outlives an expiry that has not seen it.
    package var marksAdditions = true

    package init() {}
}

extension WallTime {
    /// Before every deadline. See `ReplicatedType.end(of:)`.
    public static var immediately: WallTime { WallTime(milliseconds: 0) }
}

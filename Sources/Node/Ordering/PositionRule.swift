// How the position of an ordered write follows from the one before it in its group (Rules, section 10, rule 19).
//
// Within a cluster, counting is enough. A cluster that is restored knows nothing of the positions that were given out after the backup,
// and only the time links the two.

import CoteriePrimitives

package enum PositionRule: Sendable {
    /// One more than the last. A history then has no gaps, which tells a checker where writes without an answer can be.
    case counting
    /// Also at least the microseconds since 1970. A group orders fewer than a million writes a second, so its positions do not outrun
    /// the clock. They stay below 2^53 until the year 2255, so Lua and JavaScript hold them exactly.
    case followingClock

    func position(after last: UInt64, at time: WallTime) -> UInt64 {
        switch self {
        case .counting: last + 1
        case .followingClock: max(last + 1, UInt64(clamping: min(time.milliseconds, Self.latest)) * 1_000)
        }
    }

    /// In milliseconds. No clock, however wrong, makes a position overflow.
    private static let latest: Int64 = 1 << 48
}

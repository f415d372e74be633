// The machine's wall clock, and times as JSON and reports show them.

import CoteriePrimitives

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension WallTime {
    private static let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)

    package static var present: WallTime { WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1_000)) }

    /// `1994-11-06T08:49:37.042Z`.
    package var iso8601: String {
        // Foundation truncates, and the nearest `Double` to a whole millisecond may lie below it.
        Self.style.format(Date(timeIntervalSince1970: (Double(milliseconds) + 0.25) / 1000))
    }
}

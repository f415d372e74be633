// Dates as HTTP writes them (RFC 9110, section 5.6.7): whole seconds, UTC. Foundation does the calendar. Its `DateFormatter` would
// link ICU, so the fields are arranged here.

import CoteriePrimitives

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// HTTP's form of a wall-clock time.
enum HTTPDate {
    /// From 1970-01-01 on.
    private static let days = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]
    private static let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)

    /// `Sun, 06 Nov 1994 08:49:37 GMT`, rounded down to the second. Every read needs one, and `Calendar.dateComponents` takes
    /// five times as long as the ISO 8601 text whose fields are used here.
    static func format(_ time: WallTime) -> String {
        let fields = iso8601(time).utf8
        // Counted from the end of `-11-06T08:49:37.042Z`: the year's length varies.
        func field(_ fromEnd: Int, _ length: Int) -> Substring { Substring(fields.suffix(fromEnd).prefix(length)) }
        let day = Int((Double(time.milliseconds) / 86_400_000).rounded(.down))
        let month = months[(Int(field(19, 2)) ?? 1) - 1]
        return
            "\(days[(day % 7 + 7) % 7]), \(field(16, 2)) \(month) \(Substring(fields.dropLast(20))) \(field(13, 8)) GMT"
    }

    /// `1994-11-06T08:49:37.042Z`, as JSON shows it.
    static func iso8601(_ time: WallTime) -> String {
        // Foundation truncates, and the nearest `Double` to a whole millisecond may lie below it.
        style.format(Date(timeIntervalSince1970: (Double(time.milliseconds) + 0.25) / 1000))
    }

    /// Reads the three forms that HTTP has had: `Sun, 06 Nov 1994 08:49:37 GMT`, `Sunday, 06-Nov-94 08:49:37 GMT` and
    /// `Sun Nov  6 08:49:37 1994`. nil where it is none of them, or no date there is.
    static func parse(_ text: String) -> WallTime? {
        let words = text.split { $0 == " " || $0 == "," || $0 == "-" }
        switch words.count {
        case 6 where words[5] == "GMT":
            guard let year = Int(words[3]) else { return nil }
            return time(day: words[1], month: words[2], year: century(year, digits: words[3].count), clock: words[4])
        case 5: return time(day: words[2], month: words[1], year: Int(words[4]), clock: words[3])
        default: return nil
        }
    }

    /// Two digits are a year within 50 years of this century's middle.
    private static func century(_ year: Int, digits: Int) -> Int {
        digits == 2 ? year + (year < 70 ? 2000 : 1900) : year
    }

    private static func time(day: Substring, month: Substring, year: Int?, clock: Substring) -> WallTime? {
        let times = clock.split(separator: ":", omittingEmptySubsequences: false).compactMap { Int($0) }
        guard let day = Int(day), let month = months.firstIndex(of: String(month)), let year,
            (1 ... 9999).contains(year), (1 ... 31).contains(day), times.count == 3, (0 ... 23).contains(times[0]),
            (0 ... 59).contains(times[1]), (0 ... 60).contains(times[2])
        else { return nil }
        let midnight = DateComponents(
            calendar: Calendar(identifier: .gregorian), timeZone: .gmt, year: year, month: month + 1, day: day)
        guard midnight.isValidDate, let date = midnight.date else { return nil }
        let seconds = Int64(date.timeIntervalSince1970) + Int64(times[0] * 3600 + times[1] * 60 + times[2])
        return WallTime(milliseconds: seconds * 1000)
    }
}

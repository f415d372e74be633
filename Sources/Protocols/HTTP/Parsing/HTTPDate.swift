// Dates as HTTP writes them (RFC 9110, section 5.6.7): whole seconds, UTC. Foundation and the C library do the calendar.
// `DateFormatter` would link ICU, so the fields are arranged here.

import CoteriePrimitives
import HTTPTypes
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

/// HTTP's form of a wall-clock time.
enum HTTPDate {
    private static let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// The most that `write` writes.
    static let mostBytes = 48

    /// `Sun, 06 Nov 1994 08:49:37 GMT`, rounded down to the second.
    static func write(_ time: WallTime, to out: inout ByteWriter) { write(Double(time.milliseconds) / 1_000, to: &out) }

    /// The system's time, in the same form.
    static func writeNow(to out: inout ByteWriter) { write(Date().timeIntervalSince1970, to: &out) }

    /// Every answer needs a date, and Foundation's calendar takes many times as long as `gmtime_r`.
    private static func write(_ secondsSince1970: Double, to out: inout ByteWriter) {
        var (seconds, fields) = (time_t(secondsSince1970.rounded(.down)), tm())
        gmtime_r(&seconds, &fields)
        out.text(days[Int(fields.tm_wday)])
        out.literal(", ", fields.tm_mday, digits: 2)
        out.literal(" ")
        out.text(months[Int(fields.tm_mon)])
        out.literal(" ", Int(fields.tm_year) + 1900, digits: 4)
        out.literal(" ", fields.tm_hour, digits: 2)
        out.literal(":", fields.tm_min, digits: 2)
        out.literal(":", fields.tm_sec, digits: 2)
        out.literal(" GMT")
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

extension HeaderLines {
    mutating func addLastModified(_ time: WallTime) {
        add(.lastModified, atMost: HTTPDate.mostBytes) { HTTPDate.write(time, to: &$0) }
    }
}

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
    /// Three letters each.
    private static let days: StaticString = "SunMonTueWedThuFriSat"
    private static let months: StaticString = "JanFebMarAprMayJunJulAugSepOctNovDec"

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
        func name(_ number: Int32, among names: StaticString) {
            let all = UnsafeRawBufferPointer(start: names.utf8Start, count: names.utf8CodeUnitCount)
            out.raw(all[in: 3 * Int(number) ..< 3 * Int(number) + 3])
        }
        name(fields.tm_wday, among: days)
        out.literal(", ", fields.tm_mday, digits: 2)
        out.literal(" ")
        name(fields.tm_mon, among: months)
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
        guard let day = Int(day),
            let month = (0 ..< 12).first(where: { "\(months)".dropFirst(3 * $0).prefix(3) == month }), let year,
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

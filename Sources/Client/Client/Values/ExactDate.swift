// Dates in JSON that come back equal. Foundation's ISO 8601 drops or rounds the fraction of a second, so it formats only the whole
// seconds here.

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

enum ExactDate {
    /// Writes ISO 8601; a date that this cannot say exactly becomes a number, its seconds since 2001.
    static func encode(_ date: Date, to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        guard let text = text(of: date) else { return try container.encode(date.timeIntervalSinceReferenceDate) }
        try container.encode(text)
    }

    static func decode(from decoder: any Decoder) throws -> Date {
        let container = try decoder.singleValueContainer()
        guard let text = try? container.decode(String.self) else {
            return Date(timeIntervalSinceReferenceDate: try container.decode(Double.self))
        }
        guard let date = date(of: text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "\"\(text)\" is no ISO 8601 date")
        }
        return date
    }

    /// The seconds since 2001 of the years 1 to 9999.
    private static let fourDigitYears = -63_114_076_800.0 ..< 252_423_993_600.0

    /// With the fewest of 0, 3, 6, … 15 decimal places that are exact.
    private static func text(of date: Date) -> String? {
        let seconds = date.timeIntervalSinceReferenceDate
        guard fourDigitYears.contains(seconds) else { return nil }
        let whole = seconds.rounded(.down)
        let head = Date(timeIntervalSinceReferenceDate: whole).formatted(.iso8601).dropLast()
        return sequence(first: Int64(1)) { $0 * 1_000 }.prefix(6).lazy
            .map { scale in
                let digits = String(scale + Int64(((seconds - whole) * Double(scale)).rounded())).dropFirst()
                return digits.isEmpty ? "\(head)Z" : "\(head).\(digits)Z"
            }
            .first { Self.date(of: $0) == date }
    }

    private static func date(of text: String) -> Date? {
        let parts = text.split(separator: ".", maxSplits: 1)
        guard parts.count == 2 else { return try? Date(text, strategy: .iso8601) }
        let digits = parts[1].prefix { $0.isASCII && $0.isNumber }
        guard let whole = try? Date("\(parts[0])\(parts[1].dropFirst(digits.count))", strategy: .iso8601),
            let fraction = Double("0.\(digits)")
        else { return nil }
        return whole + fraction
    }
}

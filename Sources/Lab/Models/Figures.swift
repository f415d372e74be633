// Figures as people read them, the same in tables, sentences and charts.

import CoterieLatency

/// Numbers as text.
public enum Figures {
    /// With so many digits behind the point, 0 to 6.
    public static func decimal(_ value: Double, _ places: Int) -> String {
        guard value.isFinite, abs(value) < 1e12 else { return value.isNaN ? "?" : value < 0 ? "-∞" : "∞" }
        let unit = (0 ..< places).reduce(1) { power, _ in power * 10 }
        let scaled = Int((abs(value) * Double(unit)).rounded())
        let sign = value < 0 && scaled > 0 ? "-" : ""
        guard places > 0 else { return sign + String(scaled) }
        let fraction = String(scaled % unit)
        return sign + "\(scaled / unit)." + String(repeating: "0", count: places - fraction.count) + fraction
    }

    /// Milliseconds with about three digits that mean something, without their unit.
    public static func milliseconds(_ value: Double) -> String {
        value == 0 ? "0" : decimal(value, value < 0.1 ? 3 : value < 10 ? 2 : value < 100 ? 1 : 0)
    }

    /// A time that somebody gave, in milliseconds, as short as it can be: `10 ms`, `0.5 ms`, `at once`.
    public static func time(_ milliseconds: Double) -> String {
        milliseconds > 0 ? short(milliseconds) + " ms" : "at once"
    }

    /// A number that somebody gave, with up to three digits behind the point, as short as it can be.
    public static func short(_ value: Double) -> String {
        var text = decimal(value, 3)
        while text.last == "0" { text.removeLast() }
        if text.last == "." { text.removeLast() }
        return text
    }

    /// A share, 0 to 1, in per cent without the sign; never rounded to 0 or 100 where it is neither.
    public static func percent(_ share: Double) -> String {
        if share <= 0 { return "0" }
        if share >= 1 { return "100" }
        let text = decimal(share * 100, 2)
        if text == "100.00" { return "> 99.99" }
        return text == "0.00" ? "< 0.01" : text
    }

    /// A share with its interval: `1.21 % (0.80 to 1.83)`.
    public static func share(_ estimate: Estimate) -> String { "\(percent(estimate.value)) % (\(interval(estimate)))" }

    /// The interval of a share, in per cent: `0.80 to 1.83`.
    public static func interval(_ estimate: Estimate) -> String {
        "\(percent(estimate.low)) to \(percent(estimate.high))"
    }

    /// `3 nodes`, `1 node`.
    public static func count(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
}

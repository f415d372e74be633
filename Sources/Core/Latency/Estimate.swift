// What a number of trials says of a figure, and how sure it is.

/// A figure with its 95 % confidence interval.
public struct Estimate: Hashable, Sendable, Codable {
    public let value: Double
    public let low: Double
    public let high: Double

    public init(_ value: Double, low: Double, high: Double) {
        self.value = value
        self.low = low
        self.high = high
    }

    /// Of a normal distribution, 95 % lie within so many standard deviations.
    static let deviations = 1.959_964

    /// A probability, from how often something happened. Wilson's interval (1927), which holds near 0 and 1 too; of no
    /// trials it is everything.
    public static func share(_ count: Int, of trials: Int) -> Estimate {
        guard trials > 0 else { return Estimate(0, low: 0, high: 1) }
        let (n, z) = (Double(trials), deviations)
        let p = Double(count) / n
        let middle = (p + z * z / (2 * n)) / (1 + z * z / n)
        let half = z / (1 + z * z / n) * (p * (1 - p) / n + z * z / (4 * n * n)).squareRoot()
        return Estimate(p, low: count == 0 ? 0 : middle - half, high: count == trials ? 1 : middle + half)
    }
}

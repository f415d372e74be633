// How long a message is on its way, as a distribution. Mixtures of a Pareto body with an exponential tail are how measured
// clusters look (Bailis et al., "Probabilistically Bounded Staleness", VLDB 2012, section 5.4).

/// A distribution of latencies in milliseconds.
public indirect enum LatencyDistribution: Hashable, Sendable {
    case constant(Double)
    /// Each length between the two as likely.
    case uniform(from: Double, to: Double)
    /// −ln U · mean.
    case exponential(mean: Double)
    /// scale · U^(−1/shape): `scale` is the least that is drawn; the smaller `shape`, the heavier the tail.
    case pareto(scale: Double, shape: Double)
    /// One of the parts, by its weight.
    case mixture([Part])
    /// Both, one after the other.
    case sum(LatencyDistribution, LatencyDistribution)
    /// Measured latencies, each as likely.
    case samples([Double])

    public struct Part: Hashable, Sendable {
        /// Relative to the other parts' weights; more than 0.
        public var weight: Double
        public var latency: LatencyDistribution

        public init(_ weight: Double, _ latency: LatencyDistribution) {
            self.weight = weight
            self.latency = latency
        }
    }

    /// The longest latency that may be named, in milliseconds: an hour.
    public static let longest = 3_600_000.0
    /// How many ways a draw may go: the parts of a sum of mixtures multiply.
    public static let mostAlternatives = 4_096

    /// The first thing that is wrong with it, and what is allowed; nil where nothing is.
    public var problem: String? { problem(longest: Self.longest) }

    /// The same under another limit for each length, in milliseconds.
    package func problem(longest: Double) -> String? {
        problemOfParts(longest)
            ?? (alternativeCount <= Self.mostAlternatives
                ? nil : "sums of mixtures have up to \(Self.mostAlternatives) combinations, not \(alternativeCount)")
    }

    /// Whether some part of it is measured samples.
    package var hasSamples: Bool {
        switch self {
        case .constant, .uniform, .exponential, .pareto: false
        case .mixture(let parts): parts.contains { $0.latency.hasSamples }
        case .sum(let one, let other): one.hasSamples || other.hasSamples
        case .samples: true
        }
    }

    private func problemOfParts(_ longest: Double) -> String? {
        func length(_ value: Double, _ name: String) -> String? {
            value >= 0 && value <= longest
                ? nil : "\(name) is 0 to \(Int(longest)) milliseconds, not \(value)"
        }
        switch self {
        case .constant(let value): return length(value, "constant")
        case .uniform(let from, let to):
            return length(from, "uniform's first value") ?? length(to, "uniform's second value")
                ?? (from <= to ? nil : "uniform goes from the smaller to the larger value, not from \(from) to \(to)")
        case .exponential(let mean): return length(mean, "exponential's mean")
        case .pareto(let scale, let shape):
            return shape > 0 && shape.isFinite
                ? length(scale, "pareto's scale") : "pareto's shape is more than 0, not \(shape)"
        case .mixture(let parts):
            if parts.isEmpty { return "a mixture has at least one part" }
            for part in parts {
                if !(part.weight > 0 && part.weight.isFinite) { return "a weight is more than 0, not \(part.weight)" }
                if let problem = part.latency.problemOfParts(longest) { return problem }
            }
            return nil
        case .sum(let one, let other): return one.problemOfParts(longest) ?? other.problemOfParts(longest)
        case .samples(let values):
            if values.isEmpty { return "samples are at least one" }
            return values.lazy.compactMap { length($0, "a sample") }.first
        }
    }

    private var alternativeCount: Int {
        switch self {
        case .constant, .uniform, .exponential, .pareto, .samples: return 1
        case .mixture(let parts): return parts.reduce(0) { min($0 + $1.latency.alternativeCount, 1 << 30) }
        case .sum(let one, let other): return min(one.alternativeCount * other.alternativeCount, 1 << 30)
        }
    }
}

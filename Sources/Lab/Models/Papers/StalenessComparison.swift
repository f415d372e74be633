// The paper's table beside the model's.

import CoterieLatency

/// One profile, as printed and as found.
public struct StalenessComparison: Sendable, Encodable {
    public struct Row: Sendable, Encodable {
        public let r: Int
        public let w: Int
        public let read: Double
        public let readPrinted: Double
        public let write: Double
        public let writePrinted: Double
        /// The time after which 99.9 % of reads are fresh.
        public let visibility: Estimate
        public let visibilityPrinted: Double

        /// The greater deviation of a latency, as a share of what was printed.
        public var deviation: Double { max(abs(read / readPrinted - 1), abs(write / writePrinted - 1)) }
    }

    public struct Point: Sendable, Encodable {
        public let after: Double
        public let fresh: Double
    }

    /// How far a latency may be from what was printed, as a share of it.
    public static let latencyTolerance = 0.02
    /// How far the share of reads that are fresh at once may be: 0.3 points of 100, or as far as the printed one is rounded.
    public static let shareTolerance = 0.003

    public let profile: String
    public let trials: Int
    public let rows: [Row]
    /// At R = W = 1, right after the acknowledgement.
    public let freshAtOnce: Estimate
    public let freshAtOncePrinted: Double
    /// The share of reads at R = W = 1 that see a write acknowledged so many milliseconds before.
    public let curve: [Point]
    private let allowedDifference: Double
    /// Reads that missed an acknowledged write although R + W > N, of all choices and trials: it has to be none.
    public let staleWhereQuorumsMeet: Int

    /// - Parameter trials: of one of the published profiles, with N = 3.
    public init(_ trials: QuorumTrials) {
        profile = trials.profile.name
        self.trials = trials.count
        rows = PublishedStaleness.all.filter { $0.profile == trials.profile }.map { printed in
            Row(
                r: printed.r, w: printed.w, read: trials.readLatencies(r: printed.r).quantile(0.999),
                readPrinted: printed.read, write: trials.writeLatencies(w: printed.w).quantile(0.999),
                writePrinted: printed.write,
                visibility: trials.freshnessDelays(r: printed.r, w: printed.w).quantileEstimate(0.999),
                visibilityPrinted: printed.visibility)
        }
        let delays = trials.freshnessDelays(r: 1, w: 1)
        freshAtOnce = delays.share(upTo: 0)
        // From a tenth of a millisecond to two seconds.
        curve = (0 ... 28).map { step in
            let after = 0.1 * Elementary.exp(Double(step) / 28 * Elementary.ln(20_000))
            return Point(after: after, fresh: delays.share(upTo: after).value)
        }
        let printed = PublishedStaleness.freshAtOnce.first { $0.profile == trials.profile }
        freshAtOncePrinted = printed?.share ?? 0
        allowedDifference = max(Self.shareTolerance, (printed?.unit ?? 0) / 2)
        var stale = 0
        for r in 1 ... trials.n {
            for w in 1 ... trials.n where r + w > trials.n {
                let delays = trials.freshnessDelays(r: r, w: w)
                stale += delays.count - delays.zeros
            }
        }
        staleWhereQuorumsMeet = stale
    }

    /// How soon writes are seen in each system, as the paper's figure of t-visibility shows it.
    public static func plot(_ comparisons: [StalenessComparison]) -> TextPlot {
        TextPlot(
            comparisons.map { one in TextPlot.Series(one.profile, one.curve.map { ($0.after, $0.fresh) }) },
            title: "ms after the write; fresh reads at R = W = 1")
    }

    /// What does not agree, in words; empty where everything does.
    public var disagreements: [String] {
        var found = rows.filter { $0.deviation > Self.latencyTolerance }.map {
            "\(profile) R=\($0.r) W=\($0.w): a latency is \(Figures.percent($0.deviation)) % from the printed one"
        }
        if abs(freshAtOnce.value - freshAtOncePrinted) > allowedDifference {
            found.append(
                "\(profile): \(Figures.percent(freshAtOnce.value)) % of reads are fresh at once, printed are "
                    + "\(Figures.percent(freshAtOncePrinted)) %")
        }
        if staleWhereQuorumsMeet > 0 { found.append("\(profile): stale reads although quorums meet") }
        return found
    }
}

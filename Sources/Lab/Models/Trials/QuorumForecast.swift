// What the model says of one choice of R and W, as figures for tables, files and charts.

import CoterieLatency

/// The prediction for one (N, R, W). Times in milliseconds.
public struct QuorumForecast: Sendable, Encodable {
    public struct Latencies: Sendable, Encodable {
        public let p50: Double
        public let p99: Estimate
        public let p999: Estimate

        init(_ counts: LatencyCounts) {
            p50 = counts.quantile(0.5)
            p99 = counts.quantileEstimate(0.99)
            p999 = counts.quantileEstimate(0.999)
        }
    }

    /// The share of reads that see a write acknowledged so long before.
    public struct Point: Sendable, Encodable {
        public let after: Double
        public let fresh: Estimate
    }

    public let n: Int
    public let r: Int
    public let w: Int
    public let trials: Int
    public let read: Latencies
    public let write: Latencies
    public let freshness: [Point]
    /// After this time 99.9 % of reads are fresh: t-visibility at 0.999.
    public let visibility: Estimate
    /// The probability of one of the last 1, 2 and 3 versions, at any time: a lower bound in closed form.
    public let withinVersions: [Double]

    /// - Parameter times: after which the share of fresh reads is told, in milliseconds.
    public init(_ trials: QuorumTrials, r: Int, w: Int, at times: [Double]) {
        (n, self.r, self.w, self.trials) = (trials.n, r, w, trials.count)
        read = Latencies(trials.readLatencies(r: r))
        write = Latencies(trials.writeLatencies(w: w))
        let delays = trials.freshnessDelays(r: r, w: w)
        freshness = times.map { Point(after: $0, fresh: delays.share(upTo: $0)) }
        visibility = delays.quantileEstimate(0.999)
        withinVersions = (1 ... 3).map { VersionStaleness.within($0, n: trials.n, r: r, w: w) }
    }
}

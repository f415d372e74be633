// How soon writes are seen, as a node predicts it from how long its peers take to answer now: part of `GET /stats`, and behind the
// receipt of a request that asks for it.

/// A node's own measurements and what they predict. Times are milliseconds.
public struct FreshnessReport: Codable, Hashable, Sendable {
    /// Latencies that stand for all that are remembered, the least first.
    public struct Times: Codable, Hashable, Sendable {
        /// How many are remembered.
        public var count: Int
        public var quantiles: [Double]

        public init(count: Int, quantiles: [Double]) { (self.count, self.quantiles) = (count, quantiles) }
    }

    /// What one choice of quorums gives.
    public struct Forecast: Codable, Hashable, Sendable {
        public var n: Int
        public var r: Int
        public var w: Int
        /// The share of reads, 0 to 1, that miss a write acknowledged at the moment at which they begin.
        public var stale: Double
        /// After so long 99.9 % of reads see it.
        public var freshAfterMilliseconds: Double

        public init(n: Int, r: Int, w: Int, stale: Double, freshAfterMilliseconds: Double) {
            (self.n, self.r, self.w) = (n, r, w)
            (self.stale, self.freshAfterMilliseconds) = (stale, freshAfterMilliseconds)
        }
    }

    /// To other owners and back: reads, and writes with their acknowledgement.
    public var reads: Times
    public var writes: Times
    /// From a write to this node's own acknowledgement.
    public var ownWrites: Times
    /// The part of `reads` that stayed in this node's zone, and the part that left it; absent until another zone has answered.
    public var nearReads: Times?
    public var farReads: Times?
    /// For each R and W; empty while too little is measured.
    public var forecasts: [Forecast]
    /// How much later owners are told that a write does not need.
    public var patienceMilliseconds = 0.0
    /// Whether reads ask all owners at once.
    public var asksAll = true

    public init(reads: Times, writes: Times, ownWrites: Times, forecasts: [Forecast]) {
        (self.reads, self.writes, self.ownWrites, self.forecasts) = (reads, writes, ownWrites, forecasts)
    }
}

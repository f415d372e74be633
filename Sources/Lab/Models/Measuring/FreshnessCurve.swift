// How many reads saw the last write, by how long it had been acknowledged: t-visibility as a cluster shows it, and as the model
// predicts it for just those reads.

import CoterieLatency

/// Reads by the time since the write that they should have seen.
public struct FreshnessCurve: Sendable {
    private var all = LatencyCounts()
    private var fresh = LatencyCounts()

    public init() {}

    /// Counts a read that began so many milliseconds after the write was acknowledged.
    public mutating func record(after time: Double, isFresh: Bool) {
        all.record(time)
        if isFresh { fresh.record(time) }
    }

    /// Takes another's reads over.
    public mutating func add(_ other: FreshnessCurve) {
        all.add(other.all)
        fresh.add(other.fresh)
    }

    /// The reads of one span of times.
    public struct Point: Hashable, Sendable, Codable {
        /// Where the span ends, in milliseconds; it begins at half of that.
        public var upTo: Double
        public var reads: Int
        public var fresh: Int
        /// How many should have been, by the model; nil without one.
        public var predicted: Double?

        public var share: Double { Double(fresh) / Double(max(reads, 1)) }
        /// With its confidence interval.
        public var estimate: Estimate { .share(fresh, of: reads) }
        public var predictedShare: Double? { predicted.map { $0 / Double(max(reads, 1)) } }
    }

    /// Spans that double from 2^-5 ms to a second, as far as there are reads.
    ///
    /// - Parameter model: many reads of the same load. A span of which it has next to none has no prediction.
    public func points(predictedBy model: FreshnessCurve? = nil) -> [Point] {
        var points: [Point] = []
        for exponent in -5 ... 10 {
            let end = exponent < 0 ? 1 / Double(1 << -exponent) : Double(1 << exponent)
            let start = exponent == -5 ? 0 : end / 2
            let (reads, fresh) = counts(from: start, to: end)
            guard reads > 0 else { continue }
            let predicted = model.flatMap { model -> Double? in
                let (known, seen) = model.counts(from: start, to: end)
                return known >= Self.fewest ? Double(reads) * Double(seen) / Double(known) : nil
            }
            points.append(Point(upTo: end, reads: reads, fresh: fresh, predicted: predicted))
        }
        return points
    }

    /// So many of the model's reads say something.
    private static let fewest = 100

    private func counts(from start: Double, to end: Double) -> (all: Int, fresh: Int) {
        guard start > 0 else { return (all.count(upTo: end), fresh.count(upTo: end)) }
        return (all.count(upTo: end) - all.count(upTo: start), fresh.count(upTo: end) - fresh.count(upTo: start))
    }
}

extension [FreshnessCurve.Point] {
    /// The share of stale reads among those that began up to so many milliseconds after the write.
    func stale(upTo time: Double) -> Estimate {
        let early = filter { $0.upTo <= time }
        return .share(early.reduce(0) { $0 + $1.reads - $1.fresh }, of: early.reduce(0) { $0 + $1.reads })
    }

    /// The root of the mean squared difference between measured and predicted shares, each span weighted by its reads; nil without
    /// a prediction. What chance alone would do with so many reads is in `expectedError`.
    public var error: Double? { root { ($0 - $1) * ($0 - $1) * Double($2) } }

    /// What `error` would be about if the model were exact.
    public var expectedError: Double? { root { _, predicted, _ in predicted * (1 - predicted) } }

    /// The root of the mean over all reads with a prediction, of a sum that each span adds to.
    private func root(_ part: (_ share: Double, _ predicted: Double, _ reads: Int) -> Double) -> Double? {
        let known = compactMap { point in point.predictedShare.map { (point.share, $0, point.reads) } }
        let reads = known.reduce(0) { $0 + $1.2 }
        return reads > 0 ? (known.reduce(0) { $0 + part($1.0, $1.1, $1.2) } / Double(reads)).squareRoot() : nil
    }
}

// One setting, measured on a real cluster, beside what the model says of it.

import CoterieLatency

/// Latencies of one kind of request. Milliseconds.
public struct MeasuredLatencies: Hashable, Sendable, Codable {
    public struct Percentile: Hashable, Sendable, Codable {
        /// 0 to 1.
        public var share: Double
        public var latency: Double
    }

    /// Of which shares the latencies are kept.
    public static let shares = [
        0.01, 0.05, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.75, 0.8, 0.85, 0.9, 0.93, 0.95, 0.97, 0.98, 0.99, 0.995, 0.999,
        1,
    ]

    public var count: Int
    public var percentiles: [Percentile]

    public init(_ counts: LatencyCounts) {
        count = counts.count
        percentiles =
            counts.count == 0 ? [] : Self.shares.map { Percentile(share: $0, latency: counts.quantile($0)) }
    }

    /// The latency of one of `shares`; nil where nothing was measured.
    public subscript(share: Double) -> Double? { percentiles.first { $0.share == share }?.latency }

    /// How far another's latencies are from these, as a share of these: the root of the mean square over the percentiles from the
    /// 10th to the 90th; nil where one of them has none. Beyond them a few long messages decide, which a short run has or has not.
    public func deviation(of other: MeasuredLatencies) -> Double? {
        let squares = percentiles.filter { (0.1 ... 0.9).contains($0.share) && $0.latency > 0 }.compactMap { own in
            other[own.share].map { ($0 / own.latency - 1) * ($0 / own.latency - 1) }
        }
        return squares.isEmpty ? nil : (squares.reduce(0, +) / Double(squares.count)).squareRoot()
    }
}

/// One setting, measured.
public struct SettingResult: Hashable, Sendable, Codable {
    public var setting: QuorumSetting
    /// How long it was measured.
    public var seconds: Double
    public var reads: MeasuredLatencies
    public var writes: MeasuredLatencies
    /// Reads by how many acknowledged writes they were behind, none first; the last counts all beyond too.
    public var behind: [Int]
    /// The longest that a write had been acknowledged when a read missed it, in milliseconds.
    public var oldestMissed: Double
    /// Keys whose last acknowledged write no replica had in the end; nil where nobody looked.
    public var lost: Int?
    /// Reads by how many values they showed, none first; the last counts all beyond too.
    public var siblings: [Int] = []
    /// Failures by their code.
    public var errors: [String: Int]
    /// How soon a write is seen by the first read of its key, and by one that came after another read: read repair.
    public var curve: [FreshnessCurve.Point]
    public var repairedCurve: [FreshnessCurve.Point] = []
    /// What the model says of the same setting; nil without one.
    public var predictedReads: MeasuredLatencies?
    public var predictedWrites: MeasuredLatencies?
    public var predictedStale: Estimate?
    public var predictedStaleSoon: Estimate?
    public var cost = SettingCost()
    /// Requests by when they were due, and what was done to the cluster meanwhile.
    public var slices: [TimeSlice] = []
    public var faults: [NotedFault] = []

    public init(
        setting: QuorumSetting, seconds: Double, reads: MeasuredLatencies, writes: MeasuredLatencies, behind: [Int],
        oldestMissed: Double, errors: [String: Int], curve: [FreshnessCurve.Point]
    ) {
        (self.setting, self.seconds, self.reads, self.writes) = (setting, seconds, reads, writes)
        (self.behind, self.oldestMissed, self.errors, self.curve) = (behind, oldestMissed, errors, curve)
    }

    public var judgedReads: Int { behind.reduce(0, +) }
    public var staleReads: Int { behind.dropFirst().reduce(0, +) }
    /// Whether any read missed a write, among the workload's reads or those that the lab adds.
    var hasStaleReads: Bool { staleReads > 0 || (curve + repairedCurve).contains { $0.fresh < $0.reads } }
    public var failures: Int { errors.values.reduce(0, +) }
    /// The share of all the workload's reads that missed an acknowledged write.
    public var stale: Estimate { .share(staleReads, of: judgedReads) }
    /// The share of `soonReads` that missed the write.
    public var staleSoon: Estimate { curve.stale(upTo: Self.soon) }
    public static let soon = 8.0
    /// Which reads `stale` and `staleSoon` count, as a column's title and in a sentence.
    public static let allReads = (title: "all reads", words: "all reads of the workload")
    public static let soonReads = (
        title: "first reads ≤ \(Figures.time(soon))",
        words: "the first reads of a key that began up to \(Figures.time(soon)) after a write's acknowledgement"
    )

    /// Takes what the model says of the same setting.
    public mutating func note(predicted trials: LoadedTrials) {
        (predictedReads, predictedWrites) = (MeasuredLatencies(trials.reads), MeasuredLatencies(trials.writes))
        (predictedStale, predictedStaleSoon) = (trials.stale, trials.curve.points().stale(upTo: Self.soon))
    }

    /// What of all requests was answered.
    public var availability: Double {
        let answered = reads.count + writes.count
        return Double(answered) / Double(max(answered + failures, 1))
    }
    /// What a read and a write take together, each at 99 %.
    public var time: Double { (reads[0.99] ?? 0) + (writes[0.99] ?? 0) }

    /// Reads that showed more than one value, and the most that one showed.
    public var severalValues: Estimate { .share(siblings.dropFirst(2).reduce(0, +), of: siblings.reduce(0, +)) }
    public var mostValues: Int { siblings.lastIndex { $0 > 0 } ?? 0 }

    /// What was answered from each fault to the next; before the first one under nil.
    public var phases: [(fault: NotedFault?, slice: TimeSlice)] {
        var phases: [(fault: NotedFault?, slice: TimeSlice)] = [(nil, TimeSlice())]
        var rest = faults[...]
        for (index, slice) in slices.enumerated() {
            let middle = (Double(index) + 0.5) * TimeSlice.length / 1_000
            while let next = rest.first, next.seconds <= middle {
                phases.append((next, TimeSlice()))
                rest.removeFirst()
            }
            phases[phases.count - 1].slice.answered += slice.answered
            phases[phases.count - 1].slice.failed += slice.failed
        }
        return phases
    }
}

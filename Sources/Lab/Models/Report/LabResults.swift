// The outcome of a run on a real cluster, as it is kept: everything that a report shows, so that it can be drawn again.

import CoterieLatency

/// A run.
public struct LabResults: Hashable, Sendable, Codable {
    /// Raised with every change that older readers cannot read.
    public static let currentFormat = 2

    public var format = LabResults.currentFormat
    /// To repeat it.
    public var command: String
    public var seed: UInt64
    public var workload: RequestMix
    public var nodes: Int
    /// Requests a second.
    public var rate: Double
    /// What each message between nodes was made to take; nil: as long as it took.
    public var latency: String?
    /// The zones, how far apart they are and where clients stand, in words; nil for one zone.
    public var zones: String?
    /// What was done to the cluster: the title of a scenario.
    public var faults: String?
    /// How many settings there were to be.
    public var planned: Int
    public var settings: [SettingResult] = []

    public init(
        command: String, seed: UInt64, workload: RequestMix, nodes: Int, rate: Double, latency: String?, planned: Int
    ) {
        (self.command, self.seed, self.workload, self.nodes) = (command, seed, workload, nodes)
        (self.rate, self.latency, self.planned) = (rate, latency, planned)
    }

    public var isComplete: Bool { settings.count == planned }

    /// Settings that another one beats in staleness without being slower, or in speed without being staler.
    public var dominated: Set<QuorumSetting> {
        func cost(_ result: SettingResult) -> (Double, Double) { (result.staleSoon.value, result.time) }
        return Set(
            settings.filter { one in
                let (stale, time) = cost(one)
                return settings.contains { other in
                    let (otherStale, otherTime) = cost(other)
                    return otherStale <= stale && otherTime <= time && (otherStale < stale || otherTime < time)
                }
            }.map(\.setting))
    }

    /// How well the model agrees with what was measured, over all settings where quorums may miss each other.
    public struct Agreement: Hashable, Sendable {
        /// The root of the mean squared difference of the shares of fresh reads, and what chance alone would make of it.
        public var freshness: Double
        public var chance: Double
        /// What is left of the difference without chance.
        public var excess: Double { max(0, freshness * freshness - chance * chance).squareRoot() }
        /// Reads that it rests on.
        public var reads: Int
        /// How far latencies are apart, as a share of them; nil where none is known.
        public var latencies: Double?
    }

    /// Nil without a model, and under faults, of which it knows nothing.
    public var agreement: Agreement? {
        guard faults == nil else { return nil }
        // Where quorums meet all is fresh in both: nothing is learnt from that.
        let points = settings.filter { !$0.setting.quorumsMeet }.flatMap(\.curve)
        guard let freshness = points.error, let chance = points.expectedError else { return nil }
        let deviations = settings.flatMap { result in
            [(result.reads, result.predictedReads), (result.writes, result.predictedWrites)].compactMap {
                measured, model in
                model.flatMap { measured.deviation(of: $0) }
            }
        }
        let mean = deviations.isEmpty ? nil : deviations.reduce(0, +) / Double(deviations.count)
        return Agreement(
            freshness: freshness, chance: chance, reads: points.reduce(0) { $0 + $1.reads }, latencies: mean)
    }

    /// One row for each setting.
    public var csv: String {
        var lines = [
            "n,r,w,sloppy,seconds,reads,writes,read_p50_ms,read_p99_ms,read_p999_ms,write_p50_ms,write_p99_ms,write_p999_ms,"
                + "judged_reads,stale_reads,oldest_missed_ms,failures,reads_with_siblings,most_siblings,peer_bytes_per_request,"
                + "cpu_us_per_request,read_repairs,hints_kept,hints_delivered,ordered,local,"
                + "stale_all,stale_all_low,stale_all_high,stale_soon,stale_soon_low,stale_soon_high"
        ]
        for result in settings {
            let latencies = [result.reads, result.writes].flatMap { kind in
                [0.5, 0.99, 0.999].map { kind[$0].map { Figures.decimal($0, 3) } ?? "" }
            }
            let (setting, cost) = (result.setting, result.cost)
            var cells = ["\(setting.n)", "\(setting.r)", "\(setting.w)", setting.sloppy.map { "\($0)" } ?? ""]
            cells +=
                [Figures.decimal(result.seconds, 1), "\(result.reads.count)", "\(result.writes.count)"] + latencies
            cells += ["\(result.judgedReads)", "\(result.staleReads)", Figures.decimal(result.oldestMissed, 3)]
            cells += ["\(result.failures)", "\(result.siblings.dropFirst(2).reduce(0, +))", "\(result.mostValues)"]
            cells += [cost.peerBytes, cost.microseconds].map { Figures.decimal(cost.perRequest($0), 1) }
            cells += ["\(cost.readRepairs)", "\(cost.hintsKept)", "\(cost.hintsDelivered)", "\(setting.isOrdered)"]
            cells.append("\(setting.isLocal)")
            cells += [result.stale, result.staleSoon].flatMap { [$0.value, $0.low, $0.high] }.map {
                Figures.decimal($0, 5)
            }
            lines.append(cells.joined(separator: ","))
        }
        return lines.joined(separator: "\n") + "\n"
    }
}

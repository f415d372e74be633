// Predicts how soon writes are seen, by the WARS model, from how long this node's peers take to answer now.

import CoterieHTTP
import CoterieLatency
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import NIOCore
import Synchronization

/// A node's predictions, each good for a while. Whoever asks waits for the trials; the event loop only tells its counts.
final class Forecaster: Sendable {
    private struct Known {
        let report: FreshnessReport
        let at: NIODeadline
    }

    private let known = Mutex<[Int: Known]>([:])
    /// Whether reads ask all owners.
    private let asksAll: Bool

    /// How long a prediction is told again.
    static let validity = TimeAmount.seconds(5)
    /// Fewer answers of other owners than these say too little.
    static let leastAnswers = 50
    /// Twenty thousand know a share to a third of a point, in some milliseconds.
    private static let parts = 2

    /// How long what a write does not need may wait.
    private let patience: TimeSpan

    init(asksAll: Bool, patience: TimeSpan) {
        self.asksAll = asksAll
        self.patience = patience
    }

    /// - Parameter times: asked for where there is nothing new enough.
    /// - Parameter spansZones: whether members are in several zones; then writes are sent to all owners at once.
    func report(n: Int, me: MemberNumber, spansZones: Bool, _ times: () async -> MessageTimes) async -> FreshnessReport
    {
        let now = NIODeadline.now()
        if let known = known.withLock({ $0[n] }), now - known.at < Self.validity { return known.report }
        let report = self.report(n: n, me: me, patience: spansZones ? .zero : patience, await times())
        known.withLock { $0[n] = Known(report: report, at: now) }
        return report
    }

    private func report(n: Int, me: MemberNumber, patience: TimeSpan, _ times: MessageTimes) -> FreshnessReport {
        let others = times.members.filter { $0 != me }
        func of(_ kind: MessageTimes.Kind, _ members: [MemberNumber]) -> FreshnessReport.Times {
            FreshnessReport.Times(
                count: times.count(kind, of: members), quantiles: times.quantiles(kind, of: members))
        }
        var report = FreshnessReport(
            reads: of(.read, others), writes: of(.write, others), ownWrites: of(.write, [me]), forecasts: [])
        report.patienceMilliseconds = Double(patience.nanoseconds) / 1_000_000
        report.asksAll = asksAll
        if !times.distant.isEmpty {
            report.nearReads = of(.read, others.filter { !times.distant.contains($0) })
            report.farReads = of(.read, times.distant)
        }
        guard report.reads.count >= Self.leastAnswers, report.writes.count >= Self.leastAnswers,
            !report.ownWrites.quantiles.isEmpty,
            QuorumTrials.replicas.contains(n)
        else { return report }
        let profile = LatencyProfile(
            live: "live", reads: report.reads.quantiles, writes: report.writes.quantiles,
            ownWrites: report.ownWrites.quantiles)
        let whole = trials(of: profile, n: n, sparing: nil)
        let trials = (1 ... n).map { w in
            SparedReplicas(n: n, w: w, patience: report.patienceMilliseconds)
                .map { self.trials(of: profile, n: n, sparing: $0) } ?? whole
        }
        for r in 1 ... n {
            for w in 1 ... n {
                let delays = trials[w - 1].freshnessDelays(r: r, w: w)
                report.forecasts.append(
                    FreshnessReport.Forecast(
                        n: n, r: r, w: w, stale: 1 - delays.share(upTo: 0).value,
                        freshAfterMilliseconds: delays.quantile(0.999)))
            }
        }
        return report
    }

    private func trials(of profile: LatencyProfile, n: Int, sparing spared: SparedReplicas?) -> QuorumTrials {
        var trials = QuorumTrials(profile, n: n, seed: 1, asksAll: asksAll, spared: spared)
        for part in 0 ..< Self.parts { trials.run(part: part) }
        return trials
    }
}

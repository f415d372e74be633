// The model of `lab advise` and `lab run` beside production's code in virtual time, on the same delays. Each write has a key of its
// own and is read once, through a random node; every node is an owner.

import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieSimulation
import CoterieTransport

/// One comparison of the model with the simulator.
package struct ModelCheck: Sendable {
    /// The reads that begin one fixed time after their write's acknowledgement.
    package struct Row: Sendable {
        package let after: TimeSpan
        package let reads: Int
        /// The shares of stale ones.
        let simulated: Estimate
        let modelled: Estimate

        /// How much staler the simulator is, as a share of all reads.
        package var difference: Double { simulated.value - modelled.value }
        /// The model's share of stale reads.
        package var predicted: Double { modelled.value }
    }

    /// Writes of new keys, one after the other.
    private struct Writes: CoterieLab.RequestSource {
        let pause: Double

        func wait(_ draws: inout SeededGenerator) -> Double { pause }
        func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation { .insert }
        func key(among count: Int, _ draws: inout SeededGenerator) -> Int { count - 1 }
        func looks(_ draws: inout SeededGenerator) -> [Double] { [] }
    }

    /// A profile's name or file.
    package var latency = LatencyProfile.lnkdDisk.name
    package var n = 3
    package var zones = 1
    package var r = Quorum.one
    package var w = Quorum.one
    package var zoneDelay: TimeSpan?
    package var patience = TransportSettings().patience
    package var times: [TimeSpan]
    /// For each time, in the simulator. The model makes twenty times as many.
    package var reads: Int
    package var seed: UInt64 = 1

    package init(times: [TimeSpan], reads: Int) { (self.times, self.reads) = (times, reads) }

    package func run() async throws -> [Row] {
        let network = LabNetwork(try LatencyOptions.profile(latency), zoneDelay: zoneDelay)
        let drawn = LatencySampler(network.times.way).draw(20_000, seed: seed)
        var run = FreshnessRun(delays: drawn.map { Int64($0 * 1e6) }, times: times, trials: reads)
        (run.n, run.r, run.w, run.patience) = (n, r, w, patience)
        run.zones = (0 ..< n).map { Layout.zone(ofEqualNode: $0, zones: zones) }
        run.zoneDelay = TimeSpan(nanoseconds: Int64(network.zoneDelay * 1e6))
        let delays = ClusterTimes(way: .samples(drawn), zoneDelay: network.zoneDelay)
        // Each node is the first owner of one group, so that each coordinates as often.
        let cluster = ModelledCluster(
            zones: run.zones, owners: (0 ..< n).map { first in (0 ..< n).map { (first + $0) % n } },
            groups: Array(0 ..< n),
            times: delays.following(FreshnessRun.settings, patience: patience, nodes: n))
        var rows: [Row] = []
        for point in try run.run(seed: seed) {
            let pause = (run.pause + run.zoneDelay * 4 + point.after).inMilliseconds
            var play = LoadedTrials.Plan(cluster, Writes(pause: pause), r: r, w: w)
            (play.lookAfter, play.requestsOfPart) = (point.after.inMilliseconds, FreshnessRun.trialsOfWorld)
            let model = try await TrialCrew(trials: 20 * reads, seed: seed).run(play)
            rows.append(
                Row(
                    after: point.after, reads: point.reads,
                    simulated: .share(point.reads - point.fresh, of: point.reads),
                    modelled: model.staleAfterWrite))
        }
        return rows
    }
}

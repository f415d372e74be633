// The model under load: as the plain one where connections are seldom used, and staler where messages wait for each other.

import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieLab
@testable import CoterieLatency

/// Writes of keys drawn alike, each looked for once after a fixed time.
private struct Writers: RequestSource {
    /// Between two requests, in milliseconds.
    var pause: Double
    var after: Double

    func wait(_ draws: inout SeededGenerator) -> Double { -Elementary.ln(draws.positiveUnit()) * pause }
    func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation { .update }
    func key(among count: Int, _ draws: inout SeededGenerator) -> Int { draws.below(count) }
    func looks(_ draws: inout SeededGenerator) -> [Double] { [after] }
}

@Suite struct LoadedTrialsTests {
    private let way = LatencyProfile.lnkdDisk.w

    private func cluster(
        _ way: LatencyDistribution? = nil, zones: [String] = Array(repeating: "a", count: 5), zoneDelay: Double = 0
    ) -> ModelledCluster {
        var times = ClusterTimes(way: way ?? self.way, zoneDelay: zoneDelay)
        times.fsync = .constant(1)
        return ModelledCluster(
            zones: zones, owners: (0 ..< 5).map { [$0, ($0 + 1) % 5, ($0 + 3) % 5] },
            groups: (0 ..< 500).map { $0 % 5 },
            times: times)
    }

    private func played(
        on cluster: ModelledCluster? = nil, r: Int, w: Int, pause: Double, after: Double = 3, requests: Int = 2_000,
        parts: Range<Int> = 0 ..< 1, _ change: (inout LoadedTrials.Plan) -> Void = { _ in }
    ) -> LoadedTrials {
        var plan = LoadedTrials.Plan(
            cluster ?? self.cluster(), Writers(pause: pause, after: after), r: .count(r), w: .count(w))
        plan.requestsOfPart = requests
        change(&plan)
        var trials = LoadedTrials(plan, seed: 7)
        for part in parts { trials.run(part: part) }
        return trials
    }

    private func fresh(_ trials: LoadedTrials) -> Double {
        let points = trials.curve.points()
        return Double(points.reduce(0) { $0 + $1.fresh }) / Double(points.reduce(0) { $0 + $1.reads })
    }

    @Test(arguments: [1, 2]) func onConnectionsThatAreSeldomUsedItIsThePlainModel(w: Int) {
        let profile = LatencyProfile(
            name: "plain", w: way, a: .sum(way, .constant(1)), r: way, s: way,
            coordinator: .replica(acknowledges: .constant(1)))
        let plain = trials(profile, n: 3)
        let loaded = played(r: 1, w: w, pause: 2_000, requests: 10_000)
        let expected = plain.freshnessDelays(r: 1, w: w).share(upTo: 3).value
        #expect(abs(fresh(loaded) - expected) < 0.02, "\(fresh(loaded)), not \(expected)")
        let (median, plainMedian) = (loaded.writes.quantile(0.5), plain.writeLatencies(w: w).quantile(0.5))
        #expect(abs(median / plainMedian - 1) < 0.05, "\(median), not \(plainMedian)")
    }

    @Test func onBusyConnectionsMessagesWaitForThoseBefore() {
        #expect(fresh(played(r: 1, w: 1, pause: 0.5)) < fresh(played(r: 1, w: 1, pause: 2_000)) - 0.1)
    }

    @Test(arguments: [(1, 3), (2, 2), (3, 1)]) func quorumsThatMeetMissNothing(r: Int, w: Int) {
        let trials = played(r: r, w: w, pause: 1, after: 0)
        #expect(fresh(trials) == 1 && trials.curve.points()[0].reads > 500)
    }

    @Test func orderedCommandsWaitForAMajorityAndForTheBatchBefore() {
        func played(pause: Double) -> LoadedTrials {
            self.played(on: cluster(.constant(10)), r: 1, w: 1, pause: pause, after: 0) { $0.ordered = .inItsZone }
        }
        let (idle, busy) = (played(pause: 2_000), played(pause: 1))
        // There, the fsync, and back. On a busy group the rest of another batch comes first, half of one on average.
        #expect(abs(idle.writes.quantile(0.5) - 21) < 0.5, "\(idle.writes.quantile(0.5))")
        #expect(abs(busy.writes.quantile(0.5) - 31.5) < 1.5, "\(busy.writes.quantile(0.5))")
        #expect(fresh(idle) == 1 && fresh(busy) == 1)
    }

    /// The write is acknowledged after 3 ms, and its third copy arrives after 21 ms. One read in three asks that owner.
    @Test(arguments: [(w: 2, after: 5.0, stale: 1 / 3.0), (w: 2, after: 19, stale: 0), (w: 1, after: 5, stale: 0)])
    func theCopyThatAMajorityDoesNotNeedIsSentLate(w: Int, after: Double, stale: Double) {
        var cluster = cluster(.constant(1))
        cluster.times.patience = 20
        let trials = played(on: cluster, r: 1, w: w, pause: 20_000) { $0.lookAfter = after }
        #expect(abs(trials.staleAfterWrite.value - stale) < 0.03, "\(trials.staleAfterWrite)")
    }

    @Test func aLocalQuorumWaitsForNoOtherZoneAndIsStaleOnlyThere() {
        func played(_ quorum: Quorum, clients zone: String?) -> LoadedTrials {
            var cluster = cluster(.constant(1), zones: ["a", "a", "a", "b", "b"], zoneDelay: 50)
            (cluster.clientZone, cluster.times.hedgeAfter) = (zone, 10)
            return self.played(on: cluster, r: 1, w: 1, pause: 20_000) {
                ($0.r, $0.w, $0.lookAfter) = (quorum, quorum, 0)
            }
        }
        let (near, everywhere) = (played(.localQuorum, clients: "a"), played(.localQuorum, clients: nil))
        #expect(near.writes.quantile(1) < 4 && near.staleAfterWrite.value == 0)
        // The reader is in the other zone for 2 × 0.6 × 0.4 of the writes.
        #expect(abs(everywhere.staleAfterWrite.value - 0.48) < 0.04, "\(everywhere.staleAfterWrite)")
        let majority = played(.quorum, clients: nil)
        #expect(abs(majority.writes.quantile(0.99) - 103) < 1 && majority.staleAfterWrite.value == 0)
    }

    @Test func partsAddUpWhoeverRunsThem() {
        let all = played(r: 2, w: 1, pause: 5, requests: 500, parts: 0 ..< 3)
        var sum = played(r: 2, w: 1, pause: 5, requests: 500, parts: 2 ..< 3)
        sum.add(played(r: 2, w: 1, pause: 5, requests: 500, parts: 0 ..< 2))
        #expect(sum.curve.points() == all.curve.points())
        #expect(sum.writes == all.writes)
    }
}

// The model under load: as the plain one where connections are seldom used, and staler where messages wait for each other.

import CoteriePrimitives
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

    private func cluster() -> ModelledCluster {
        ModelledCluster(
            nodes: 5, owners: (0 ..< 5).map { [$0, ($0 + 1) % 5, ($0 + 3) % 5] }, groups: (0 ..< 500).map { $0 % 5 },
            way: way, hop: .constant(0), fsync: .constant(1), wake: .constant(0))
    }

    private func played(
        r: Int, w: Int, pause: Double, after: Double = 3, requests: Int = 2_000, parts: Range<Int> = 0 ..< 1
    ) -> LoadedTrials {
        var trials = LoadedTrials(
            cluster(), Writers(pause: pause, after: after), r: r, w: w, seed: 7, requestsOfPart: requests)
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
            var cluster = cluster()
            cluster.way = .constant(10)
            var trials = LoadedTrials(
                cluster, Writers(pause: pause, after: 0), r: 1, w: 1, isOrdered: true, seed: 7, requestsOfPart: 2_000)
            trials.run(part: 0)
            return trials
        }
        let (idle, busy) = (played(pause: 2_000), played(pause: 1))
        // There, the fsync, and back. On a busy group the rest of another batch comes first, half of one on average.
        #expect(abs(idle.writes.quantile(0.5) - 21) < 0.5, "\(idle.writes.quantile(0.5))")
        #expect(abs(busy.writes.quantile(0.5) - 31.5) < 1.5, "\(busy.writes.quantile(0.5))")
        #expect(fresh(idle) == 1 && fresh(busy) == 1)
    }

    @Test func partsAddUpWhoeverRunsThem() {
        let all = played(r: 2, w: 1, pause: 5, requests: 500, parts: 0 ..< 3)
        var sum = played(r: 2, w: 1, pause: 5, requests: 500, parts: 2 ..< 3)
        sum.add(played(r: 2, w: 1, pause: 5, requests: 500, parts: 0 ..< 2))
        #expect(sum.curve.points() == all.curve.points())
        #expect(sum.writes == all.writes)
    }
}

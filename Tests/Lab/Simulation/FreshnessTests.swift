// Production's code in virtual time finds the staleness that the closed model of the laboratory predicts from the same delays.

import CoterieLatency
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieSimulation

@Suite struct FreshnessTests {
    @Test(arguments: [1, 2]) func theSimulatorAgreesWithTheModelOnTheSameDelays(_ w: Int) throws {
        let drawn = LatencySampler(LatencyProfile.lnkdDisk.w).draw(20_000, seed: 3)
        let latency = LatencyDistribution.samples(drawn)
        let profile = LatencyProfile(
            name: "drawn", w: latency, a: latency, r: latency, s: latency,
            coordinator: .replica(acknowledges: .constant(0.01)))
        var model = QuorumTrials(profile, n: 3, seed: 1)
        for part in 0 ..< 5 { model.run(part: part) }
        let delays = model.freshnessDelays(r: 1, w: w)

        var run = FreshnessRun(
            delays: drawn.map { Int64($0 * 1e6) }, times: [0, 1, 5, 20].map { .milliseconds($0) }, trials: 120)
        run.w = .count(w)
        for point in try run.run(seed: 1) {
            #expect(point.reads == 120)
            let predicted = delays.share(upTo: Double(point.after.nanoseconds) / 1e6).value
            let measured = Double(point.fresh) / Double(point.reads)
            // Four standard deviations, and at least a read or two.
            let allowed = 4 * (predicted * (1 - predicted) / 120).squareRoot() + 0.01
            #expect(abs(measured - predicted) < allowed, "w=\(w) \(point), the model says \(predicted)")
        }
    }
}

@Suite struct CoordinationTests {
    @Test func aClientThatKnowsTheOwnersIsAnsweredSooner() throws {
        let drawn = LatencySampler(LatencyProfile.lnkdSSD.w).draw(5_000, seed: 3)
        var run = CoordinationRun(delays: drawn.map { Int64($0 * 1e6) })
        (run.nodes, run.requests) = (6, 400)
        func mean(_ latencies: [Double]) -> Double { latencies.reduce(0, +) / Double(max(latencies.count, 1)) }
        let (client, server) = (try run.run(knowsOwners: true, seed: 1), try run.run(knowsOwners: false, seed: 1))
        #expect(client.reads.count + client.writes.count == 400)
        #expect(mean(client.reads) < mean(server.reads) && mean(client.writes) < 0.9 * mean(server.writes))
    }
}

// Elementary functions against the system's, distributions against their closed forms, counts against sorting.

import CoteriePrimitives
import Foundation
import Testing

@testable import CoterieLatency

@Suite struct ElementaryTests {
    @Test func logarithmAndExponentialAgreeWithTheSystems() {
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 20_000 {
            let x = exp(Double(draws.below(60_000)) / 1_000 - 40)
            #expect(abs(Elementary.ln(x) - log(x)) <= 1e-12 * max(1, abs(log(x))), "ln \(x)")
            let y = Double(draws.below(1_200_000)) / 1_000 - 600
            #expect(abs(Elementary.exp(y) / exp(y) - 1) < 1e-12, "exp \(y)")
        }
        #expect(Elementary.ln(1) == 0)
        #expect(Elementary.exp(0) == 1)
    }
}

@Suite struct LatencySamplerTests {
    /// A distribution with its mean and its median.
    private static let known: [(LatencyDistribution, mean: Double, median: Double)] = [
        (.constant(3), 3, 3), (.uniform(from: 2, to: 6), 4, 4), (.exponential(mean: 5), 5, 5 * log(2)),
        (.pareto(scale: 2, shape: 4), 8.0 / 3, 2 * pow(2, 0.25)), (.samples([1, 2, 9]), 4, 2),
        (.sum(.constant(10), .exponential(mean: 1)), 11, 10 + log(2)),
        (.mixture([.init(3, .constant(1)), .init(1, .constant(9))]), 3, 1),
        (
            .sum(.mixture([.init(1, .constant(0)), .init(1, .constant(4))]), .mixture([.init(9, .constant(1))])), 3, 3
        ),
    ]

    @Test(arguments: known.indices) func aDistributionIsDrawnAsItIsMeant(_ index: Int) {
        let (distribution, mean, median) = Self.known[index]
        let drawn = LatencySampler(distribution).draw(40_001, seed: 7).sorted()
        #expect(abs(drawn.reduce(0, +) / 40_001 / mean - 1) < 0.03, "\(distribution)")
        // A median between two constants is either.
        if index != 7 { #expect(abs(drawn[20_000] / median - 1) < 0.03, "\(distribution)") }
    }

    @Test func equalSeedsDrawEqualLatencies() {
        let sampler = LatencySampler(LatencyProfile.ymmr.w)
        #expect(sampler.draw(100, seed: 3) == sampler.draw(100, seed: 3))
        #expect(sampler.draw(100, seed: 3) != sampler.draw(100, seed: 4))
    }

    @Test func whatIsWrongWithADistributionIsNamed() {
        let many = LatencyDistribution.mixture(Array(repeating: .init(1, .constant(1)), count: 65))
        let wrong: [(LatencyDistribution, String)] = [
            (.constant(-1), "constant is 0 to 3600000 milliseconds, not -1.0"),
            (.uniform(from: 3, to: 2), "uniform goes from the smaller to the larger value, not from 3.0 to 2.0"),
            (.pareto(scale: 1, shape: 0), "pareto's shape is more than 0, not 0.0"),
            (.mixture([]), "a mixture has at least one part"),
            (.mixture([.init(0, .constant(1))]), "a weight is more than 0, not 0.0"),
            (.sum(.constant(1), .samples([])), "samples are at least one"),
            (.exponential(mean: .nan), "exponential's mean is 0 to 3600000 milliseconds, not nan"),
            (.sum(many, many), "sums of mixtures have up to 4096 combinations, not 4225"),
        ]
        for (distribution, problem) in wrong { #expect(distribution.problem == problem) }
        for profile in LatencyProfile.published { #expect(profile.problem == nil) }
    }
}

@Suite struct LatencyCountsTests {
    @Test func quantilesAndSharesAreThoseOfTheSortedValuesToAThousandth() {
        let values = LatencySampler(LatencyProfile.lnkdDisk.w).draw(20_000, seed: 5)
        let sorted = values.sorted()
        var counts = LatencyCounts()
        for value in values { counts.record(value) }
        for share in [0.001, 0.1, 0.5, 0.9, 0.99, 0.999, 1] {
            let exact = sorted[max(Int((share * 20_000).rounded(.up)), 1) - 1]
            #expect(abs(counts.quantile(share) / exact - 1) < 0.001, "\(share)")
            let estimate = counts.quantileEstimate(share)
            #expect(estimate.low <= estimate.value && estimate.value <= estimate.high)
        }
        for latency in [0.5, 2, 30.0] {
            let exact = sorted.count { $0 <= latency }
            #expect(abs(counts.count(upTo: latency) - exact) <= 20, "\(latency)")
        }
    }

    @Test func zerosAndExtremesAreCounted() {
        var counts = LatencyCounts()
        for value in [0, -1, 1e-12, 1e12, 5] { counts.record(value) }
        #expect(counts.count == 5)
        #expect(counts.zeros == 2)
        #expect(counts.quantile(0.4) == 0)
        #expect(counts.count(upTo: 0) == 2)
        #expect(counts.count(upTo: .infinity) == 5)
        #expect(LatencyCounts().quantile(0.5) == 0)
    }

    @Test func theIntervalOfAQuantileHoldsItNineteenTimesOfTwenty() {
        let truth = -5 * log(0.1)
        let sampler = LatencySampler(.exponential(mean: 5))
        let held = (0 ..< 80).count { seed in
            var counts = LatencyCounts()
            for value in sampler.draw(500, seed: UInt64(seed)) { counts.record(value) }
            let estimate = counts.quantileEstimate(0.9)
            return estimate.low <= truth && truth <= estimate.high
        }
        #expect((70 ... 79).contains(held), "\(held) of 80")
    }

    @Test func theIntervalOfAShareHoldsItNineteenTimesOfTwenty() {
        var draws = SeededGenerator(seed: 9)
        let held = (0 ..< 1_000).count { _ in
            let count = (0 ..< 200).count { _ in draws.chance(3, in: 100) }
            let estimate = Estimate.share(count, of: 200)
            return estimate.low <= 0.03 && 0.03 <= estimate.high
        }
        #expect((920 ... 980).contains(held), "\(held) of 1000")
        #expect(Estimate.share(0, of: 100).low == 0)
        #expect(Estimate.share(100, of: 100).high == 1)
    }
}

@Suite struct LatencyJSONTests {
    @Test func whatIsWrittenIsReadBack() throws {
        var profile = LatencyProfile.wan
        profile.r = .sum(.uniform(from: 1, to: 2), .samples([1, 2.5]))
        for coordinator in [
            LatencyProfile.Coordinator.outside, .beside(distance: 4), .replica(acknowledges: .constant(1)),
        ] {
            profile.coordinator = coordinator
            let read = try JSONDecoder().decode(LatencyProfile.self, from: JSONEncoder().encode(profile))
            #expect(read == profile)
        }
    }

    @Test(arguments: [
        "{}", #"{"a": {"constant": 1}}"#, #"{"w": {"constant": 1}, "a": {"slow": 1}}"#,
        #"{"w": {"constant": 1, "sum": []}, "a": {"constant": 1}}"#,
    ]) func whatIsNoProfileIsRefused(_ text: String) {
        #expect(throws: DecodingError.self) { try JSONDecoder().decode(LatencyProfile.self, from: Data(text.utf8)) }
    }
}

@Suite struct RoundTripTests {
    /// Half of a read's round trip is a way, and a write takes as long as it was measured.
    @Test func roundTripsGiveBackWhatWasMeasured() {
        let profile = LatencyProfile(live: "live", reads: [2], writes: [10], ownWrites: [3])
        var trials = QuorumTrials(profile, n: 3, seed: 1)
        trials.run(part: 0)
        #expect(abs(trials.writeLatencies(w: 1).quantile(0.5) - 3) < 0.01)
        #expect(abs(trials.writeLatencies(w: 2).quantile(0.5) - 10) < 0.02)
        #expect(abs(trials.readLatencies(r: 2).quantile(0.5) - 2) < 0.01)
        // It is there after a millisecond, long before it is acknowledged.
        #expect(trials.freshnessDelays(r: 1, w: 1).share(upTo: 0).value == 1)
    }
}

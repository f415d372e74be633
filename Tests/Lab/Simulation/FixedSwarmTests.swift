// The swarms of CI must reach the rare paths of past bugs. `coterie sim swarm` makes that demand; these tests show that it can fail.

import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct FixedSwarmTests {
    /// The release build that runs the whole swarms has neither assertions nor the watch on overlapping accesses.
    @Test(arguments: FixedSwarm.all.indices.filter { !FixedSwarm.all[$0].regressions.isEmpty })
    func theFirstSeedsHoldUnderAssertions(swarm: Int) throws {
        var options = FixedSwarm.all[swarm].options
        options.checkEvery = 64
        for seed in 1 ... UInt64(10 * seedsFactor) {
            expectOKUnlessRefillIsAwaited(try SimulationRun(seed: seed, options: options).run())
        }
    }

    @Test func eachSwarmAndEachOfItsBugsIsListedOnce() {
        #expect(Set(FixedSwarm.all.map { "\($0.options) \($0.changes)" }).count == FixedSwarm.all.count)
        for swarm in FixedSwarm.all { #expect(Set(swarm.regressions.map(\.bug)).count == swarm.regressions.count) }
    }

    private let swarm = FixedSwarm.members

    /// What is missed after runs that each reach the probes which `reached` names for their seed.
    private func missed(
        from first: UInt64 = 1, fewer: Int = 0, checksInvariants: Bool = true, reached: (UInt64) -> [Probe]
    ) throws -> [Regression] {
        var coverage = try #require(RegressionCoverage(of: swarm.options))
        for seed in first ..< first + UInt64(swarm.seeds - fewer) {
            var probes = ProbeCounts()
            for probe in reached(seed) { probes.reach(probe) }
            coverage.add(seed: seed, probes, checkedInvariants: checksInvariants)
        }
        return coverage.missed
    }

    @Test func oneRunMustReachAllProbesOfABug() throws {
        let all = Probe.allCases
        let together = try missed { $0 == 7 ? all : [] }
        #expect(together.isEmpty)
        let apart = try missed { [all[Int($0) % all.count]] }
        #expect(apart == swarm.regressions.filter { $0.probes.count > 1 })
    }

    @Test func aBugThatOnlyInvariantsShowNeedsARunThatChecksThem() throws {
        let unchecked = try missed(checksInvariants: false) { _ in Probe.allCases }
        #expect(!unchecked.isEmpty && unchecked == swarm.regressions.filter(\.needsInvariants))
    }

    @Test func onlyASwarmWithAllFixedSeedsMustReachThem() throws {
        let (whole, short, other) = try (missed { _ in [] }, missed(fewer: 1) { _ in [] }, missed(from: 2) { _ in [] })
        #expect(whole == swarm.regressions)
        #expect(short.isEmpty && other.isEmpty)
    }
}

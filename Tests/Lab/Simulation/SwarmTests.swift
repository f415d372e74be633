// Many seeds, each a cluster of its own under faults of its own: no promise is broken, and each comes to rest.

import CoteriePrimitives
import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct SwarmTests {
    /// The swarms of `make sim` are far larger. These also run in the debug build, which watches for overlapping accesses.
    /// `COTERIE_SEEDS` multiplies the seeds.
    @Test(arguments: 0 ..< 20)
    func noSeedBreaksAPromise(_ part: Int) throws {
        let count = 2 * seedsFactor
        for number in 0 ..< count {
            var options = SimulationRun.Options()
            options.checkEvery = 64
            let report = try SimulationRun(seed: UInt64(1_000 + part * count + number), options: options).run()
            expectOKUnlessRefillIsAwaited(report)
        }
    }

    @Test func withoutFaultsEveryRequestSucceeds() throws {
        for seed in 1 ... 5 as ClosedRange<UInt64> {
            var plan = RunPlan.small(seed: seed)
            plan.workload.mix.conditional = 0
            let report = try SimulationRun(plan: plan).run()
            expectOK(report)
            #expect(report.statistics.succeeded == report.statistics.operations, "seed \(seed)")
            #expect(report.statistics.operations >= 100)
        }
    }

    @Test func aClusterOfOneComesToRestToo() throws {
        var plan = RunPlan.small()
        plan.nodes = 1
        plan.replicas = 1
        plan.bucketTypes = []
        expectOK(try SimulationRun(plan: plan).run())
    }

    @Test func whatCannotComeToRestIsNamed() throws {
        var plan = RunPlan.small(operations: 20)
        plan.bounds.liveness = .seconds(2)
        // A hello that arrives after the watchdog: no two members ever meet.
        plan.network.delay = DelayPlan(least: 5_000_000_000, spread: 0)
        plan.bounds.bootstrap = .seconds(1)
        plan.bounds.safety = .seconds(1)
        let report = try SimulationRun(plan: plan).run()
        guard case .liveness(let pending) = report.verdict else {
            Issue.record("\(report.description)")
            return
        }
        #expect(pending.contains { $0.contains("m1 does not serve") })
        #expect(pending.contains("not all members are connected"))
    }
}

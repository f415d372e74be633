// With an allowance of a few bytes nearly every request is deferred: at its coordinator, or by an owner.

import CoterieHistory
import CoterieNodeMachine
import Testing

@testable import CoterieSimulation

@Suite struct DeferralTests {
    @Test(arguments: [16, 256]) func withoutFaultsEveryRequestSucceeds(allowance: Int) throws {
        var plan = RunPlan.small(operations: 200)
        plan.nodes = 5
        plan.workload.mix.conditional = 0
        plan.replication.allowanceBytes = allowance
        let report = try SimulationRun(plan: plan).run()
        expectOK(report)
        #expect(report.statistics.succeeded == report.statistics.operations)
    }

    @Test(arguments: 1 ... 6 as ClosedRange<UInt64>) func amongFaultsEveryPropertyHolds(seed: UInt64) throws {
        var plan = RunPlan(seed: seed, options: SimulationRun.Options())
        plan.workload.operations = min(plan.workload.operations, 300)
        plan.replication.allowanceBytes = 256
        expectOK(try SimulationRun(plan: plan).run())
    }
}

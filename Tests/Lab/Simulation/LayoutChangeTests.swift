// Slots that are handed over all the time, under load and faults: INV 17 to 23 as clients see them.

import CoteriePrimitives
import CoterieNodeMachine
import Testing

@testable import CoterieSimulation

@Suite struct LayoutChangeTests {
    /// Five nodes, three replicas, a version every few milliseconds.
    private func plan(seed: UInt64) -> RunPlan {
        var plan = RunPlan.small(seed: seed, operations: 300)
        plan.nodes = 5
        plan.workload.mix.conditional = 0
        plan.workload.thinkTime = .milliseconds(5)
        plan.workload.keysPerType = 12
        plan.transitions.interval = .milliseconds(20)
        plan.replication.retryInterval = .milliseconds(50)
        plan.replication.exchangeInterval = .milliseconds(50)
        plan.checkEvery = 64
        return plan
    }

    /// Nobody notices: no request is refused, and none has an unknown outcome.
    @Test(arguments: 1 ... 2 as ClosedRange<UInt64>) func withoutFaultsEveryRequestSucceeds(seed: UInt64) throws {
        let report = try SimulationRun(plan: plan(seed: seed)).run()
        expectOK(report)
        #expect(report.statistics.succeeded == report.statistics.operations, "\(report.statistics)")
        #expect(report.probes[.layoutFinalised] >= 2, "the layout hardly changed")
    }

    @Test(arguments: 1 ... 5 as ClosedRange<UInt64>) func underFaultsNoPromiseIsBroken(seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.operations = 150
        options.checkEvery = 64
        let report = try SimulationRun(seed: 7_000 + seed, options: options).run()
        expectOKUnlessRefillIsAwaited(report)
    }
}

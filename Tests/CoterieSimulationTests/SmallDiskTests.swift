// Clusters on disks that their workload writes over several times.

import CoterieHistory
import CoterieReplication
import Testing

@testable import CoterieSimulation

@Suite struct SmallDiskTests {
    @Test(arguments: 1 ... 4 as ClosedRange<UInt64>)
    func garbageRefusesNoWriteAndFullDisksRecover(seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        expectOKUnlessRefillIsAwaited(try SimulationRun(seed: seed, options: options).run())
    }

    /// Five replicas of large values, written with `w=1`, and the slowest budget.
    @Test func aThrottledRepairOfLargeValuesEnds() throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        let report = try SimulationRun(seed: 2_410_108_600_123, options: options).run()
        expectOK(report)
        #expect(report.probes[.backgroundWaited] > 0)
    }

    /// In the first run a lost record comes back while compaction makes room. In the second, unapplied batches are half of the live data.
    @Test(arguments: [(2_629_213_810_465, .corruptRecord), (1_303_771_990_336, .orderedCommand)] as [(UInt64, Probe)])
    func roomThatIsComingIsWaitedFor(seed: UInt64, probe: Probe) throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        var plan = RunPlan(seed: seed, options: options)
        // Index entries would take other room at other moments.
        plan.replication.omitted.insert(.indexEntries)
        let report = try SimulationRun(plan: plan, options: options).run()
        expectOK(report)
        #expect(report.probes[probe] > 0 && report.probes[.compaction] > 0)
    }

    @Test func aChosenWriteThatIsLargerThanExpectedWaitsForRoom() throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        let report = try SimulationRun(seed: 7_700_000_180, options: options).run()
        expectOK(report)
        #expect(report.probes[.orderedCommand] > 0 && report.probes[.compaction] > 0)
    }

    @Test func aStoreThatIgnoresFreeSpaceIsFound() throws {
        #expect(try PlantedBug.ignoredFreeSpace.firstSeed() != nil)
    }
}

// Each workload holds under faults, has had something to check, and finds its planted bug. COTERIE_SEEDS=n runs n times as many seeds.

import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct WorkloadTests {
    /// What a workload reaches only where its check has had something to say.
    private static let evidence: [WorkloadKind: [Probe]] = [
        .commands: [.orderedCommand], .transactions: [.orderedCommand], .hashes: [.orderedCommand],
        .pages: [.pagesCollected], .scripts: [.transactionUndone], .blockingPops: [.waiterServed],
        .pipelines: [.pipelineChecked], .counts: [.counted, .flushed, .listedCutOff, .listedAfterStart],
        .lateWrites: [.lateWriteHidden], .expiry: [.storyChecked], .feed: [.changeWatched],
        .retirement: [.entryRetired],
        .settings: [.settingAcknowledged], .zones: [.localWrite], .directories: [.copiesRestored],
    ]

    private func probes(of plans: (UInt64) -> RunPlan, seeds: Int) throws -> ProbeCounts {
        var probes = ProbeCounts()
        for seed in 1 ... UInt64(seeds * seedsFactor) {
            let report = try SimulationRun(plan: plans(seed)).run()
            expectOKUnlessRefillIsAwaited(report)
            probes += report.probes
        }
        return probes
    }

    @Test(arguments: WorkloadKind.sides) func aWorkloadHoldsAndHasSomethingToCheck(_ kind: WorkloadKind) throws {
        let probes = try probes(
            of: { kind == .retirement ? .retiring($0) : .alone(kind, $0, size: kind == .pages ? 60 : nil) }, seeds: 6)
        #expect(try #require(Self.evidence[kind]).filter { probes[$0] == 0 } == [])
    }

    @Test func allWorkloadsHoldInOneRun() throws {
        var changes = PlanChanges()
        (changes.workloads, changes.operations) = (Set(WorkloadKind.sides), 60)
        _ = try probes(of: { RunPlan(seed: $0, options: SimulationRun.Options()).changed(by: changes) }, seeds: 3)
    }

    /// A node whose clock is two hours ahead adds to a watched set with a TTL, before the others have corrected its time.
    @Test func aRunSettlesWithADeadlineThatOutlastsIt() throws {
        let plan = RunPlan(seed: 20_004_947, options: SimulationRun.Options())
        try #require(plan.workloads.contains(.feed) && plan.workloads.contains(.expiry))
        #expect(try SimulationRun(plan: plan).run().outcome == .ok)
    }

    @Test func everyWorkloadIsDrawnWithEveryFault() {
        var options = SimulationRun.Options()
        (options.changesLayouts, options.changesMembers) = (true, true)
        let plans = (1 ... 3_000).map { RunPlan(seed: $0, options: options) }.map {
            (workloads: $0.workloads, faults: $0.faults.kinds)
        }
        for kind in WorkloadKind.allCases {
            let met = Set(plans.filter { $0.workloads.contains(kind) }.flatMap(\.faults))
            let hasTTLs = [.expiry, .feed, .lateWrites].contains(kind)
            #expect(Set(FaultKind.allCases).subtracting(met) == (hasTTLs ? [.clockJump, .clockDrift] : []), "\(kind)")
        }
    }

    @Test func everyWorkloadHasAPlantedBug() {
        #expect(Set(PlantedBug.all.map(\.workload)) == Set(WorkloadKind.allCases))
    }

    @Test(arguments: [(DirectoryStory.swapped, 4), (.lostSegments, 3), (.oldCopies, 20)])
    func directoriesLoseNothingAndBringNothingBack(_ story: DirectoryStory, seeds: Int) throws {
        _ = try probes(of: { .telling(story, $0) }, seeds: seeds)
    }

    @Test func aLongFeedKeepsItsDeletesAndRefusesNoCursor() throws {
        #expect(try probes(of: { .watched($0, rounds: Watchers.longFeed) }, seeds: 4)[.changeWatched] > 0)
    }

    @Test func manyKeysKeepTheirTTLsUnderLongPartitions() throws {
        #expect(try probes(of: RunPlan.expiring, seeds: 3)[.storyChecked] > 0)
    }

    @Test func inAHealthyClusterAWriteKeepsToItsAskersZone() throws {
        #expect(try probes(of: RunPlan.inTwoZones, seeds: 3)[.localWrite] == 300 * seedsFactor)
    }
}

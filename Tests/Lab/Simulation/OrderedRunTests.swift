// Runs of ordered commands: they hold, their checker has something to check, and it notices a rule that is left out.

import CoterieHistory
import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct OrderedRunTests {
    private func plan(_ seed: UInt64, _ choose: (inout SimulationRun.Options) -> Void = { _ in }) -> RunPlan {
        var options = SimulationRun.Options()
        (options.isOrdered, options.checkEvery, options.drawsSides) = (true, 64, false)
        choose(&options)
        return RunPlan(seed: seed, options: options)
    }

    @Test(arguments: [false, true]) func commandsAreLinearizableUnderFaults(changesLayouts: Bool) throws {
        var probes = ProbeCounts()
        for seed in 1 ... UInt64(20 * seedsFactor) {
            let report = try SimulationRun(plan: plan(seed) { $0.changesLayouts = changesLayouts }).run()
            expectOKUnlessRefillIsAwaited(report)
            probes += report.probes
        }
        let needed: [Probe] = [.orderedCommand, .preconditionFailed, .commandRetried, .commandRepeated, .ambush]
        #expect(needed.filter { probes[$0] == 0 } == [])
    }

    @Test func aLedgerThatTwoOwnersHaveLostIsWrittenOff() throws {
        expectOK(try SimulationRun(plan: plan(603_651) { $0.hasTwoBadDisks = true }).run())
    }

    @Test(arguments: ["keepingApart", "adopting", "rememberingAnswers"]) func aRuleThatIsLeftOutIsMissed(_ name: String)
        throws
    {
        #expect(try PlantedBug.all.first { $0.name == name }?.firstSeed() != nil)
    }

    @Test func withoutFaultsNoOutcomeIsUnknownAndNoLimitApplies() throws {
        for seed in 1 ... 10 as ClosedRange<UInt64> {
            let changes = try PlanChanges(parsing: "kinds=none usual=timers,limits,client,network,disk,process")
            let report = try SimulationRun(plan: plan(seed).changed(by: changes)).run()
            expectOK(report)
            #expect(report.statistics.unknown == 0, "seed \(seed)")
            #expect([.rottenTailCut, .majorityForgot, .adoptedBlindly].allSatisfy { report.probes[$0] == 0 })
        }
    }

    @Test(arguments: [Probe.orderedCommand, .rottenTailCut, .majorityForgot, .adoptedBlindly], [false, true])
    func aLimitExcusesOnlyTheOrder(_ probe: Probe, isMixed: Bool) throws {
        let world = try World(plan(1))
        world.probes.reach(probe)
        let found = [Checker.linearizability, .lostWrites].map { Violation($0, "") }
        let kept = OrderingLimits.excusing(found, in: world, isMixed: isMixed) { $0.checker == .linearizability }
        let isExcused = probe == .adoptedBlindly ? isMixed : probe != .orderedCommand
        #expect(kept.map(\.checker) == (isExcused ? [] : [.linearizability]) + [.lostWrites])
        #expect(world.statistics.exempt == (isExcused ? 1 : 0))
    }
}

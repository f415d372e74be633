// Runs of ordered commands: they hold, their checker has something to check, and it notices a rule that is left out.

import CoterieHistory
import CoterieSeeds
import Testing

@testable import CoterieSimulation

@Suite struct OrderedRunTests {
    private func plan(_ seed: UInt64, _ choose: (inout SimulationRun.Options) -> Void = { _ in }) -> RunPlan {
        var options = SimulationRun.Options()
        (options.isOrdered, options.checkEvery) = (true, 64)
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

    /// In these runs a takeover needs a corrupt record, whose repair must not wait for the batch that the takeover would settle.
    @Test(arguments: [404_195, 405_158, 405_249] as [UInt64]) func aRepairAndATakeoverDoNotWaitForEachOther(
        _ seed: UInt64
    ) throws {
        expectOK(try SimulationRun(plan: plan(seed) { $0.hasTwoBadDisks = true }).run())
    }

    /// In these runs a takeover lasts longer than `hintAfter`.
    @Test(arguments: [500_159, 500_540, 510_409, 510_641] as [UInt64]) func ownersDoNotDeposeEachOtherForEver(
        _ seed: UInt64
    ) throws {
        expectOK(try SimulationRun(plan: plan(seed) { $0.hasSmallDisks = true }).run())
    }

    /// In this run each promise carries a held batch of 213 KB, over links of 1 MB/s.
    @Test func repeatedPromisesDoNotFillASlowLink() throws {
        expectOK(try SimulationRun(plan: plan(510_359) { $0.hasSmallDisks = true }).run())
    }

    @Test(arguments: [510_107, 510_344] as [UInt64]) func aChosenBatchWaitsForCompaction(_ seed: UInt64) throws {
        expectOK(try SimulationRun(plan: plan(seed) { $0.hasSmallDisks = true }).run())
    }

    /// In this run a slow holder applies an addition to a set, and the next holder finds its id too old.
    @Test func aRefusalOutsideTheLedgerLeavesAnEarlierTryUnknown() throws {
        expectOK(try SimulationRun(plan: RunPlan(seed: 709_994_511_255, options: SimulationRun.Options())).run())
    }

    /// In this run a single node's plain writes reach the limit of siblings while an ordered one is under way.
    @Test func anOrderedSiblingMayJoinAFullKey() throws {
        expectOK(try SimulationRun(plan: RunPlan(seed: 1_524_240_562_369, options: SimulationRun.Options())).run())
    }

    /// In this run an owner is short of room while duelling owners ask it for promises.
    @Test func promisesDoNotUseUpTheRoomForCompaction() throws {
        expectOK(try SimulationRun(plan: plan(700_771) { $0.hasSmallDisks = true }).run())
    }

    /// In this run the record of a promise is larger than the disk's backlog may be.
    @Test func aTakeoverOutlastsTheBacklogOfItsOwnPromise() throws {
        expectOK(try SimulationRun(plan: plan(700_107) { $0.hasSmallDisks = true }).run())
    }

    /// In this run the sources' budgets delay each offer of one object beyond `repairTimeout`.
    @Test func anOverdueOfferIsTaken() throws {
        expectOK(try SimulationRun(plan: plan(700_617) { $0.hasSmallDisks = true }).run())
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
        let found = [Checker.linearizability, .lostWrites].map { (Violation($0, key: nil, records: [], ""), isMixed) }
        let isExcused = probe == .adoptedBlindly ? isMixed : probe != .orderedCommand
        #expect(world.withoutExempt(found).map(\.checker) == (isExcused ? [] : [.linearizability]) + [.lostWrites])
        #expect(world.statistics.exempt == (isExcused ? 1 : 0))
    }
}

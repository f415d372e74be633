// Many seeds, each a cluster of its own under faults of its own: no promise is broken, and each comes to rest.

import CoteriePrimitives
import CoterieSeeds
import Testing

@testable import CoterieSimulation

@Suite struct SwarmTests {
    /// The swarms of `make sim` are far larger, but the release build has neither assertions nor the watch on overlapping accesses.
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

    /// What earlier swarms found.
    ///
    /// - 1135: three disks lost one after the other; the last member was taken for new, since those who had known it had
    ///   lost their stores too, and it served without what it had acknowledged.
    /// - 45159110654, 2282611600131: a lost record was restored by a patch upon it, and stayed lost.
    /// - 1564568210439: patches of a large object were put upon a base that had gone back; it could not be encoded.
    /// - 349908121217: rot took one patch out of the middle; what it had added was taken for deleted, and was so everywhere.
    /// - 1998195331064: a hint could not be read any more while it was on its way; it was counted as gone once more with the answer.
    /// - 958383070920: with little budget for repairs an object was offered by its digest again and again, and never sent.
    @Test(
        arguments: [
            1135, 1_564_568_210_439, 45_159_110_654, 2_282_611_600_131, 349_908_121_217, 1_998_195_331_064,
            958_383_070_920,
        ] as [UInt64])
    func whatWasFoundStaysMended(_ seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.lists = false
        options.limitsMemory = false
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }

    /// - 4853: a replica that was refilled vouched for what only a lost record had, and quarantined itself at each try of its hint.
    /// - 5251: a large object with one owner was answered from memory, though its record had rotted; the run never ended.
    /// - 1265: a slot waited for a record that two owners had lost.
    /// - 927808750863: hints for a lost record held up the rounds when one owner had reclaimed a marker and the other had not.
    /// - 770003005: both members of two lost what they knew of each other, and neither answered the other's introduction.
    /// - 986000036, 987008868: a successor emptied a partition under the version in which it had said that it had everything.
    /// - 996000700: rot brought a hint back, which grew over the newer one of its key. That stayed counted, and held the rounds up.
    @Test(
        arguments: [
            (4853, false), (5251, false), (1265, true), (927_808_750_863, false), (770_003_005, false),
            (986_000_036, true), (987_008_868, true), (996_000_700, true),
        ]
            as [(UInt64, Bool)])
    func twoDisksMayRot(_ seed: UInt64, whileLayoutsChange: Bool) throws {
        var options = SimulationRun.Options()
        options.hasTwoBadDisks = true
        options.changesLayouts = whileLayoutsChange
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }

    /// - 890000736: a restart brought back to a clock what a lost record had taken with it; another owner dropped that as deleted.
    /// - 890014934: both owners had lost the notes of a marker's events, and it never went.
    /// - 890015661, 890005806: the only copy of a key was lost, and deletes waited for ever: behind its event, behind its hint.
    /// - 890022583: events that were lost before they were durable stayed in the clock, and were never asked for.
    /// - 920004069: a hint brought what both owners had written off; its target was quarantined for it again and again.
    /// - 930002684: a late write came, and was read, while its bucket was listed; the judge took that for a fault.
    /// - 940005362: a lost marker that nobody else had kept its place in the queue, which had room for one.
    @Test(arguments: [
        (890_000_736, "nodes=3 replicas=3 operations=150"), (890_014_934, "nodes=2 replicas=2 operations=100"),
        (890_015_661, "nodes=2 replicas=2 operations=100"), (890_005_806, "nodes=3 replicas=3 operations=150"),
        (890_022_583, "nodes=4 replicas=2 operations=150"),
        (920_004_069, "nodes=4 replicas=3 operations=150 kinds=powerLoss,partition,fullDisk,rot"),
        (930_002_684, "nodes=4 replicas=3 operations=150 kinds=rot"),
        (940_005_362, "nodes=4 replicas=3 operations=150 kinds=powerLoss,partition,fullDisk,rot"),
    ])
    func twoDisksOfFewMayRot(_ seed: UInt64, with changes: String) throws {
        try runWithTwoBadDisks(seed, changes)
    }

    /// A slot was taken over from the bad disk that had a key's only copy, beside another bad disk: nobody can bring that key back.
    @Test(arguments: [890_004_613, 890_005_959] as [UInt64])
    func aKeyThatIsLostStaysSoWhereItsSlotGoes(_ seed: UInt64) throws {
        try runWithTwoBadDisks(seed, "operations=150", whileLayoutsChange: true)
    }

    /// One owner had taken a loss over with its slot, and another one's record rotted: that is for an operator, as two bad disks are.
    @Test func aLossThatCameWithASlotIsWrittenOffToo() throws {
        let changes = "nodes=5 partitions=2 operations=150 kinds=powerLoss,partition,fullDisk,failingReads,rot"
        try runWithTwoBadDisks(988_012_500, changes, whileLayoutsChange: true)
    }

    /// Rot took the removal of what a node had of a former slot, when it had another one of that partition: it stayed for ever.
    @Test func whatRotBringsBackOfAFormerSlotGoesAgain() throws {
        let changes = "nodes=4 replicas=3 partitions=1 operations=150 kinds=powerLoss,partition,rot"
        try runWithTwoBadDisks(964_006_538, changes, whileLayoutsChange: true)
    }

    /// The only owner of a map had lost the note of an event in it: a fold waited for that, and kept the rounds going for ever.
    @Test func aFoldWaitsForNoEventThatItsObjectHolds() throws {
        let changes = "nodes=3 replicas=2 partitions=1 operations=150 keys=2 kinds=kill,fullDisk,failingReads,rot"
        try runWithTwoBadDisks(968_000_588, changes, whileLayoutsChange: true)
    }

    /// The only copy has rotted, memory answers for it until the end, and the last listing finds it lost.
    @Test func aRecordThatIsLostWithoutAnyWriteIsSeenToBeLost() throws {
        try runWithTwoBadDisks(
            1_276_275_820_158, "operations=97 doors=997 faults=11 without=5-8 mix=get,blindPut,put,delete")
    }

    private func runWithTwoBadDisks(_ seed: UInt64, _ changes: String, whileLayoutsChange: Bool = false) throws {
        var options = SimulationRun.Options()
        options.hasTwoBadDisks = true
        options.changesLayouts = whileLayoutsChange
        try expectOK(seed: seed, options, with: changes)
    }

    /// A coordinator lost its record, was restored without the write that it was carrying, and still counted itself.
    @Test func aLostCopyIsNoAcknowledgement() throws {
        expectOK(try SimulationRun(seed: 1_182_407_892_382, options: SimulationRun.Options()).run())
    }

    /// A write that was held up on its way came between the last read of its key and the last listing of its bucket.
    @Test func aLateWriteIsNoFaultOfAListing() throws {
        var options = SimulationRun.Options()
        options.limitsMemory = false
        expectOK(try SimulationRun(seed: 2_284_635_631_026, options: options).run())
    }

    /// Seven voters with slow disks refused each other's ballots for minutes: none rested for long enough.
    @Test func proposersThatDuelComeToAnEnd() throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        let changes = "operations=1 doors=130 kinds=stop mix=put types=default usual=limits,client,process,quorums"
        try expectOK(seed: 985_890_671_780, options, with: changes)
    }

    /// A client that had nothing more to ask went on checking a node for ever.
    @Test func healthChecksEndWithTheCalls() throws {
        expectOK(try SimulationRun(seed: 500_617, options: SimulationRun.Options()).run())
    }

    /// Owners replaced the same siblings side by side: none had more for it, and all together did.
    @Test func siblingsDoNotGrowByBeingReplaced() throws {
        try expectOK(seed: 704_766, SimulationRun.Options(), with: "operations=266 doors=931 kinds=none usual=engine")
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

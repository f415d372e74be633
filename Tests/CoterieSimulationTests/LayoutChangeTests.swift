// Slots that are handed over all the time, under load and faults: INV 17 to 23 as clients see them.

import CoteriePrimitives
import CoterieReplication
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

    /// What swarms have found.
    ///
    /// - 220: the walk that looks for markers met one of a partition that was being removed, and had room for no other.
    /// - 2505176240251: a takeover that had begun anew was removed as a leftover of the first attempt.
    /// - 2505176240096: who alone had a key waited for the word of its former owner, and kept markers for ever.
    /// - 2505176241117: a vote that was asked back was not written down, and was lost again with the next restart.
    /// - 2505176240737, 700003117: a key of which nobody has a record any more held up the handover of its slot.
    /// - 700002307: a write that was passed on was refused for its old layout when it came again, though it had been applied.
    /// - 700002195: who had heard a member told it nothing more, and that member waited for the word for ever.
    /// - 900004405: what was written to a lost key while its slot was handed over held up the slot.
    /// - 900004523: a life that began anew with a slot ended before that was written down, and the next one waited for ever.
    /// - 935381540879: the second copy of a refusal was taken for one of the next try, and a write went to two owners.
    /// - 1537434880392: most voters lost their disks one after the other, and none got its vote on the next version back.
    /// - 40011246: what a member was told before it had learnt the layout it was not told again.
    /// - 2000004782: a record that could not be read during a refill could be read again after it, and was older than an
    ///   acknowledged write.
    /// - 30621231782: who took over one slot of a partition kept the mark of a lost record that belongs to another slot.
    /// - 2509126155457: who had lost its disk learnt the layout from one member, and never heard what the others had.
    /// - 2410969099714: of an event that the only owner of a key had handled its log had lost the note.
    @Test(
        arguments: [
            40_011_246, 1_537_434_880_392, 935_381_540_879, 900_004_405, 900_004_523, 220, 2_505_176_240_251,
            2_505_176_240_096, 2_505_176_241_117, 2_505_176_240_737, 700_003_117, 700_002_307, 700_002_195,
            2_000_004_782, 30_621_231_782, 2_509_126_155_457,
            2_410_969_099_714,
        ] as [UInt64])
    func whatWasFoundStaysMended(_ seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.lists = false
        options.createsTypes = false
        options.limitsMemory = false
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }

    /// It had kept them for members that were lost since, and only another member or layout would have made it look at them.
    @Test func theLastMemberDeliversItsHintsAfterARestart() throws {
        var options = SimulationRun.Options()
        (options.changesLayouts, options.changesMembers) = (true, true)
        expectOK(try SimulationRun(seed: 2_251_572_990_335, options: options).run())
    }

    /// What was found since somebody lists buckets meanwhile.
    ///
    /// - 6000897: a record that could not be read, then could, and then could not again was replaced by what the others had held
    ///   before something was written to it.
    /// - 754073451142: a part of a listing was dropped on a slow link, and whoever had asked for it waited for ever.
    /// - 1470923183134: a record rotted that was nowhere else; when its slot had moved twice, reads were answered that asked
    ///   for what was lost as their floor.
    /// - 1470923188473: a bounded counter's update that waited for another owner went to the owners of an older layout.
    /// - 42764018320: a lost record was restored without a write that only it had had; when a hint brought that to another owner, the
    ///   replica's clock still said that it was there.
    /// - 675484119063: an owner answered reads from what it knew of a large object, and never found that its record had rotted.
    /// - 675484116388: a member lost its store while it asked for its vote, got it back, and was never counted again.
    /// - 7904192: a write that an owner refused after this node had learnt a newer layout went on with the quorum of the old one.
    /// - 1251529630541: questions that were asked again were written again, faster than a slow disk could take them.
    /// - 778004649: after a restart nothing told any more that a record had been lost, and a session's read missed what it had had.
    @Test(
        arguments: [
            7_904_192, 6_000_897, 754_073_451_142, 1_470_923_183_134, 1_470_923_188_473, 42_764_018_320,
            675_484_119_063, 675_484_116_388, 1_251_529_630_541, 778_004_649,
        ] as [UInt64])
    func whatWasFoundBesideListingsStaysMended(_ seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.createsTypes = false
        options.limitsMemory = false
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }

    /// Members that join, leave and are lost for ever.
    ///
    /// - 2838: who had lost a slot died for good before it learnt that, and no layout could be decided any more.
    /// - 3552: news that was told often enough among many members was told on among fewer.
    /// - 7467: somebody who had been held dead and left was doubted for ever.
    @Test(arguments: [2_838, 3_552, 7_467] as [UInt64])
    func whatWasFoundWithMembersThatComeAndGoStaysMended(_ seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.changesMembers = true
        options.createsTypes = false
        options.limitsMemory = false
        options.checkEvery = 64
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }

    /// Of two survivors one had heard the other ask for its vote with a higher ballot than it got it with, and never counted it.
    @Test func aVoterWhoseClockWasSetBackIsCountedInTheEnd() throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.changesMembers = true
        expectOK(try SimulationRun(seed: 770_000_645, options: options).run())
    }

    /// A successor that had everything lost its power just after it had learnt a version, and began anew; the move was still held
    /// complete, and finalised. With one replica all that was in the slot was gone.
    @Test func aSuccessorThatBeginsAnewIsWaitedFor() throws {
        try runWithMembers(951_009_088, "operations=150")
    }

    /// A majority was lost, and of the two survivors one had not learnt that the other had joined.
    @Test(arguments: [961_008_403, 961_012_990, 961_020_879] as [UInt64])
    func survivorsFindEachOther(_ seed: UInt64) throws {
        try runWithMembers(seed, "nodes=3 replicas=2 partitions=2 operations=100 kinds=powerLoss,partition,fullDisk")
    }

    /// A member that was declared lost came back before its slots were rebuilt, and the simulator's operator took that for the end.
    @Test func whoIsGivenUpIsReplacedThoughItComesBack() throws {
        try runWithMembers(962_029_696, "replicas=1 operations=100")
    }

    private func runWithMembers(_ seed: UInt64, _ changes: String) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.changesMembers = true
        try expectOK(seed: seed, options, with: changes)
    }

    /// Members come and go, and many of them, or their disks, are lost at once.
    ///
    /// - 889000471: who had lost its disk waited for the content of members that were lost for good.
    /// - 1720726510684: who left the cluster had decided so with one that then lost its disk, and ended before anybody else knew.
    /// - 5550001408: an operator was answered after a node had said that it has stopped.
    /// - 5550001919: half of the others were lost when somebody joined, who then had no vote and was waited for.
    /// - 2615483190985: a node whose disk had been full forced a layout, and undid a newer one that the other survivors had.
    /// - 2061020840915: who left the cluster ended when one other knew of it, and that one lost its disk.
    /// - 17593: a refill waited for a read of the epoch before, and was not looked at again when that was dropped.
    /// - 4691, 1235: survivors that had got their votes back long before lost them with the forced layout, and nobody could decide.
    @Test(
        arguments: [
            2_615_483_190_985, 889_000_471, 1_720_726_510_684, 5_550_001_408, 5_550_001_919, 2_061_020_840_915, 17_593,
            4_691, 1_235,
        ] as [UInt64])
    func whatWasFoundBesideDisastersStaysMended(_ seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.changesLayouts = true
        options.changesMembers = true
        options.limitsMemory = false
        expectOK(try SimulationRun(seed: seed, options: options).run())
    }
}

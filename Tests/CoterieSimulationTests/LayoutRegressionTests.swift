// What swarms have found while slots are handed over, and while members come and go.

import Testing

@testable import CoterieSimulation

@Suite struct LayoutRegressionTests {
    private static let handover: [Probe] = [.slotTakenOver, .layoutFinalised]

    @Test(arguments: [
        Regression(
            985_890_671_833, [.gracefulStop, .layoutFinalised],
            with: "operations=1 doors=130 kinds=stop mix=put types=default usual=limits,client,process,quorums",
            "seven voters with slow disks refused each other's ballots for minutes"),
        Regression(
            221, handover + [.markerReclaimed], "the tombstone scan stuck in a partition that was being removed"),
        Regression(
            485_008_350_907, handover + [.orderedCommand, .identityRenewed],
            with: "replicas=1 operations=39 faults=6 without=0-4 kinds=wipe mix=put usual=quorums ordered=all",
            "a member got a partition back, and went on with its ordered identity"),
    ])
    func slotsMove(_ regression: Regression) throws { try regression.check { $0.changesLayouts = true } }

    @Test(arguments: [
        Regression(2_505_176_240_251, handover, "a restarted takeover was removed as a leftover of the first attempt"),
        Regression(
            2_505_176_240_096, handover + [.markerReclaimed], "a key's only owner waited for its former owner for ever"),
        Regression(2_505_176_241_117, [.quarantined, .layoutFinalised], "a regained vote was not made durable"),
        Regression(2_505_176_240_737, handover + [.corruptRecord], "a key without any record held up a handover"),
        Regression(700_003_119, handover + [.corruptRecord], "a key without any record held up a handover"),
        Regression(
            700_002_310, handover + [.forwarded, .replayed], "a repeat of an applied write was refused for its layout"),
        Regression(700_002_195, handover, "a member that had been heard once was told nothing more"),
        Regression(900_004_405, handover + [.corruptRecord], "a write to a lost key held up a handover"),
        Regression(900_004_523, handover, "a process ended before its restart of a takeover was durable"),
        Regression(935_381_540_879, handover + [.forwarded], "a repeated refusal sent one write to two owners"),
        Regression(
            1_537_434_880_392, [.quarantined, .layoutFinalised], "voters that lost their disks never voted again"),
        Regression(40_011_246, handover, "a member was not told again what it had ignored under an older layout"),
        Regression(2_000_004_823, [.refilled, .ioError], "a record that a rebuild could not read came back stale"),
        Regression(
            30_621_231_782, handover + [.corruptRecord], "a successor kept another slot's mark of a lost record"),
        Regression(
            2_509_126_155_457, [.quarantined, .layoutFinalised], "a wiped member learnt the layout from one member only"
        ),
        Regression(2_410_969_099_714, handover, "a key's only owner had lost the note of an event"),
    ])
    func nobodyLists(_ regression: Regression) throws {
        try regression.check {
            ($0.changesLayouts, $0.lists, $0.createsTypes, $0.limitsMemory) = (true, false, false, false)
        }
    }

    @Test(arguments: [
        Regression(6_000_900, [.ioError, .listed], "a record that was unreadable twice was replaced by a stale copy"),
        Regression(
            754_073_451_142, [.listed, .unsent], "a listing waited for ever for a page that a slow link had dropped"),
        Regression(
            1_470_923_183_134, handover + [.corruptRecord], "a read was answered below its floor after a loss had moved"
        ),
        Regression(
            1_470_923_188_474, handover + [.updateElsewhere],
            "a bounded counter's update went to an older layout's owners"),
        Regression(
            42_764_018_595, [.corruptRecord, .hintDelivered],
            "a restored replica's clock claimed a write that it had lost"),
        Regression(
            675_484_119_069, [.corruptRecord], "an owner answered from memory, and never found its record rotten"),
        Regression(
            675_484_116_388, [.quarantined, .layoutFinalised],
            "a member that lost its store twice was never counted again"),
        Regression(7_904_192, handover, "a refused write went on with the quorum of the older layout"),
        Regression(
            1_251_529_630_541, [.layoutFinalised], "repeated ballots were written faster than a slow disk took them"),
        Regression(778_004_651, [.corruptRecord], "a restart forgot a lost record, and a session's read went back"),
    ])
    func bucketsAreListed(_ regression: Regression) throws {
        try regression.check { ($0.changesLayouts, $0.createsTypes, $0.limitsMemory) = (true, false, false) }
    }

    @Test(arguments: [
        Regression(1265, handover + [.corruptRecord], "a slot waited for a record that two owners had lost"),
        Regression(986_000_036, handover, "a successor emptied a partition that it had reported complete"),
        Regression(987_008_868, handover, "a successor emptied a partition that it had reported complete"),
        Regression(996_000_700, [.hintKept, .corruptRecord], "a hint that rot had brought back held up the rounds"),
        Regression(890_004_613, handover + [.corruptRecord], with: "operations=150", "a lost key moved with its slot"),
        Regression(890_005_962, handover + [.corruptRecord], with: "operations=150", "a lost key moved with its slot"),
        Regression(
            988_012_706, handover + [.writtenOff],
            with: "nodes=5 partitions=2 operations=150 kinds=powerLoss,partition,fullDisk,failingReads,rot",
            "a loss that had come with a slot was not written off"),
        Regression(
            964_006_538, handover + [.corruptRecord],
            with: "nodes=4 replicas=3 partitions=1 operations=150 kinds=powerLoss,partition,rot",
            "what rot brought back of a former slot stayed for ever"),
        Regression(
            968_000_609, [.corruptRecord, .folded],
            with: "nodes=3 replicas=2 partitions=1 operations=150 keys=2 kinds=kill,fullDisk,failingReads,rot",
            "a fold waited for an event that its object held"),
    ])
    func twoDisksMayRot(_ regression: Regression) throws {
        try regression.check { ($0.changesLayouts, $0.hasTwoBadDisks) = (true, true) }
    }

    private static let three = "nodes=3 replicas=2 partitions=2 operations=100 kinds=powerLoss,partition,fullDisk"

    @Test(arguments: [
        Regression(
            2_251_572_990_389, [.hintKept, .memberDestroyed], "the last member kept its hints for lost members for ever"
        ),
        Regression(
            2_140_268_841_264, [.majorityLost, .diskFull],
            "a forced layout that a full disk had refused blocked every later recovery"),
        Regression(770_000_687, [.majorityLost], "a voter whose clock was set back was never counted"),
        Regression(
            951_009_088, handover, with: "operations=150", "a move was finalised although its successor had begun anew"),
        Regression(961_008_403, [.majorityLost, .memberJoined], with: three, "one survivor did not know the other"),
        Regression(961_013_029, [.majorityLost, .memberJoined], with: three, "one survivor did not know the other"),
        Regression(
            2_920, [.memberDestroyed, .slotTakenOver], with: "operations=150",
            "a former owner died before it learnt of its handover"),
        Regression(
            962_029_696, [.memberLeft], with: "replicas=1 operations=100",
            "the simulator's operator did not replace a lost member that came back"),
    ])
    func membersChange(_ regression: Regression) throws {
        try regression.check { ($0.changesLayouts, $0.changesMembers, $0.usesZones) = (true, true, false) }
    }

    @Test(arguments: [
        Regression(3_552, [.memberLeft, .peerSuspected], "gossip was repeated after the cluster had shrunk"),
        Regression(7_468, [.memberLeft, .peerDead], "a member that had left was suspected for ever"),
    ])
    func membersChangeUnderInvariants(_ regression: Regression) throws {
        try regression.check {
            ($0.changesLayouts, $0.changesMembers, $0.createsTypes, $0.limitsMemory) = (true, true, false, false)
            ($0.checkEvery, $0.usesZones) = (64, false)
        }
    }

    @Test(arguments: [
        Regression(
            889_000_471, [.quarantined, .memberDestroyed], "a rebuild waited for members that were lost for good"),
        Regression(1_720_726_510_684, [.memberLeft, .quarantined], "a member left before a second one knew that"),
        Regression(
            2_061_020_840_915, [.memberLeft, .quarantined], "the only member that knew of a leave lost its disk"),
        Regression(5_550_001_408, [.gracefulStop], "a node answered an operator after it had stopped"),
        Regression(5_550_001_945, [.memberJoined, .majorityLost], "a new member without a vote was waited for"),
        Regression(2_615_483_190_985, [.diskFull, .majorityLost], "a forced layout undid a newer one"),
        Regression(17_593, [.refilled, .layoutFinalised], "a rebuild waited for a read that had been dropped"),
        Regression(4_728, [.majorityLost, .quarantined], "survivors lost their regained votes with a forced layout"),
    ])
    func manyAreLostAtOnce(_ regression: Regression) throws {
        try regression.check {
            ($0.changesLayouts, $0.changesMembers, $0.limitsMemory, $0.usesZones) = (true, true, false, false)
        }
    }
}

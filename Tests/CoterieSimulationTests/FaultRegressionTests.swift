// What swarms have found under faults, with a layout that does not change.

import Testing

@testable import CoterieSimulation

@Suite struct FaultRegressionTests {
    @Test(arguments: [
        Regression(
            1_182_407_892_382, [.corruptRecord], "a coordinator counted its own copy after losing that record"),
        Regression(
            118, [.hintLost], with: "operations=150 kinds=rot,failingReads,partition keys=12 sessions=1 doors=1000",
            "an unreadable hint was counted as gone twice"),
        Regression(
            1_917_503_392_511, [.markerReclaimed, .droppedOnAdoption],
            with: "without=0-1,3-5 kinds=kill,wipe,failingAppends usual=quorums",
            "a rebuild kept a value that was deleted and collected between the scans of two sources"),
        Regression(500_617, [.clientLost], "an idle client checked a node's health for ever"),
        Regression(
            704_766, [.siblings, .tooManySiblings], with: "operations=266 doors=931 kinds=none usual=engine",
            "owners replaced the same siblings concurrently, and their number grew"),
        Regression(
            1_067_212_460_599, [.summedRead], with: "nodes=2 partitions=1 operations=400 kinds=blackout,stop mix=put",
            "the checker expected each entry of a large counter in a read"),
    ])
    func oneDiskMayRot(_ regression: Regression) throws { try regression.check() }

    @Test(arguments: [
        Regression(
            2_284_635_631_028, [.listed, .unknownOutcome],
            "the checker blamed a listing for a write that arrived after the last read")
    ])
    func memoryIsAmple(_ regression: Regression) throws { try regression.check { $0.limitsMemory = false } }

    @Test(arguments: [
        Regression(1135, [.quarantined, .refilled], "a member that had lost its disk was taken for a new one"),
        Regression(45_159_110_654, [.corruptRecord], "a lost record was restored by a patch, and stayed lost"),
        Regression(
            2_282_611_600_155, [.corruptRecord, .eventTaken], with: "doors=600 keys=3",
            "a lost record was restored by a patch, and stayed lost"),
        Regression(1_564_568_210_439, [.tornTailCut], "patches were applied to a base that had gone back"),
        Regression(349_908_121_217, [.corruptRecord], "rot took one patch, and its elements counted as deleted"),
        Regression(958_383_070_920, [.backgroundWaited], "a small repair budget offered an object and never sent it"),
    ])
    func nobodyLists(_ regression: Regression) throws {
        try regression.check { ($0.lists, $0.limitsMemory) = (false, false) }
    }

    @Test(arguments: [
        Regression(13, [.ioError], "a failed disk was called full"),
        Regression(1007, [.ioError, .compaction], "a failed checkpoint held garbage back"),
        Regression(
            1_873_247_550_178, [.diskFull, .writableAgain], with: "keys=40",
            "a write came before the node had measured its larger disk"),
    ])
    func disksAreSmall(_ regression: Regression) throws { try regression.check { $0.hasSmallDisks = true } }

    private static let two = "nodes=2 replicas=2 operations=100"
    private static let three = "nodes=3 replicas=3 operations=150"
    private static let four = "nodes=4 replicas=3 operations=150 kinds=powerLoss,partition,fullDisk,rot"

    @Test(arguments: [
        Regression(
            4853, [.corruptRecord, .refilled, .hintKept], "a rebuilt replica quarantined itself at each try of a hint"),
        Regression(5251, [.corruptRecord], "a large object was answered from memory after its only record had rotted"),
        Regression(
            927_808_750_863, [.corruptRecord, .hintKept, .markerReclaimed], "hints for a lost record held up the rounds"
        ),
        Regression(770_003_005, [.quarantined], "two members that had lost their stores ignored each other"),
        Regression(
            890_000_736, [.corruptRecord], with: three, "a restart put the events of a lost record back into a clock"),
        Regression(
            890_014_971, [.corruptRecord, .markerReclaimed], with: two,
            "a tombstone stayed after both owners had lost the notes of its events"),
        Regression(
            890_015_711, [.corruptRecord, .keyLost], with: two, "deletes waited for ever behind a lost key's event"),
        Regression(890_005_806, [.writtenOff], with: three, "deletes waited for ever behind a lost key's hint"),
        Regression(
            890_022_586, [.corruptRecord], with: "nodes=4 replicas=2 operations=150",
            "events that were lost before they were durable stayed in the clock"),
        Regression(
            920_004_069, [.writtenOff, .hintKept], with: four, "a hint brought back what both owners had written off"),
        Regression(
            930_002_684, [.listed, .corruptRecord], with: "nodes=4 replicas=3 operations=150 kinds=rot",
            "the checker blamed a listing for a late write"),
        Regression(
            940_005_365, [.corruptRecord, .markerReclaimed], with: four,
            "a lost tombstone kept its place in a full queue"),
        Regression(
            1_276_275_820_167, [.corruptRecord, .listed],
            with: "operations=97 doors=997 faults=11 without=5-8 mix=get,blindPut,put,delete",
            "only the last listing found that a key's only copy had rotted"),
    ])
    func twoDisksMayRot(_ regression: Regression) throws { try regression.check { $0.hasTwoBadDisks = true } }
}

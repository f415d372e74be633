// The bugs that swarms have found under faults, with a layout that does not change.

extension FixedSwarm {
    static let plain = FixedSwarm(
        seeds: 1_500,
        regressions: [
            Regression([.corruptRecord], "a coordinator counted its own copy after losing that record"),
            Regression(
                [.copiesRestored, .droppedOnAdoption], "a scan vouched for what it had read before its rebuild ended"),
            Regression([.clientLost], "an idle client checked a node's health for ever"),
            Regression(
                [.siblings, .tooManySiblings], "owners replaced the same siblings concurrently, and their number grew"),
            Regression([.summedRead], "the checker expected each entry of a large counter in a read"),
            Regression(
                [.listed, .unknownOutcome], "the checker blamed a listing for a write that arrived after the last read"),
            Regression([.quarantined, .refilled], "a member that had lost its disk was taken for a new one"),
            Regression([.corruptRecord, .eventTaken], "a lost record was restored by a patch, and stayed lost"),
            Regression([.tornTailCut], "patches were applied to a base that had gone back"),
            Regression([.corruptRecord], "rot took one patch, and its elements counted as deleted"),
            Regression([.backgroundWaited], "a small repair budget offered an object and never sent it"),
            Regression(
                [.orderedCommand, .tooManySiblings],
                "plain writes filled a key with siblings while an ordered write was under way"),
        ])

    static let smallDisks = FixedSwarm(
        seeds: 500, options: { $0.hasSmallDisks = true },
        regressions: [
            Regression([.ioError], "a failed disk was called full"),
            Regression([.ioError, .compaction], "a failed checkpoint held garbage back"),
            Regression([.diskFull, .writableAgain], "a write came before the node had measured its larger disk"),
            Regression([.backgroundWaited], "a throttled repair of large values never ended"),
            Regression([.corruptRecord, .compaction], "a lost record came back while compaction made room"),
            Regression([.orderedCommand, .compaction], "unapplied batches were half of the live data"),
            Regression(
                [.orderedCommand, .compaction], "a chosen write that was larger than expected did not wait for room"),
        ])

    static let twoBadDisks = FixedSwarm(
        seeds: 1_000, options: { $0.hasTwoBadDisks = true },
        regressions: [
            Regression(
                [.corruptRecord, .refilled, .hintKept], "a rebuilt replica quarantined itself at each try of a hint"),
            Regression([.corruptRecord], "a large object was answered from memory after its only record had rotted"),
            Regression([.corruptRecord, .hintKept, .markerReclaimed], "hints for a lost record held up the rounds"),
            Regression([.quarantined], "two members that had lost their stores ignored each other"),
            Regression([.corruptRecord], "a restart put the events of a lost record back into a clock"),
            Regression(
                [.corruptRecord, .markerReclaimed],
                "a tombstone stayed after both owners had lost the notes of its events"),
            Regression([.corruptRecord, .keyLost], "deletes waited for ever behind a lost key's event"),
            Regression([.writtenOff], "deletes waited for ever behind a lost key's hint"),
            Regression([.corruptRecord], "events that were lost before they were durable stayed in the clock"),
            Regression([.writtenOff, .hintKept], "a hint brought back what both owners had written off"),
            Regression([.listed, .corruptRecord], "the checker blamed a listing for a late write"),
            Regression([.corruptRecord, .markerReclaimed], "a lost tombstone kept its place in a full queue"),
            Regression([.corruptRecord, .listed], "only the last listing found that a key's only copy had rotted"),
        ])

    static let embedded = FixedSwarm(
        seeds: 700, options: { $0.isEmbedded = true },
        regressions: [
            Regression(
                [.orderedCommand, .ioError, .groupTakenOver],
                "a failed append left one event of a chosen batch, and the takeover dropped the others")
        ])

    static let orderedWithTwoBadDisks = FixedSwarm(
        seeds: 400, options: { ($0.isOrdered, $0.hasTwoBadDisks) = (true, true) },
        regressions: [
            Regression([.corruptRecord, .groupTakenOver], "a repair and a takeover waited for each other")
        ])

    static let orderedWithSmallDisks = FixedSwarm(
        seeds: 100, options: { ($0.isOrdered, $0.hasSmallDisks) = (true, true) },
        regressions: [
            Regression([.groupTakenOver], "owners with slow takeovers deposed each other for ever"),
            Regression([.groupTakenOver], "repeated promises filled a slow link"),
            Regression([.orderedCommand, .compaction], "a chosen batch did not wait for compaction"),
            Regression([.groupTakenOver, .compaction], "promises used up the room for compaction"),
            Regression([.groupTakenOver], "a takeover did not outlast the backlog of its own promise"),
            Regression([.backgroundWaited], "an overdue offer was not taken"),
        ])
}

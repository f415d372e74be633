// Compaction, checkpoints, removals, and what replay hands to the owner.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct CompactionTests {
    @Test func overwritingForEverTakesBoundedSpace() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .tiny)
        var largest = 0
        for number in 0 ..< 2_000 {
            try engine.apply(Batch([put("k\(number % 20)", "\(number) " + String(repeating: "x", count: 40))]))
            if number % 4 == 0 { _ = engine.barrier(.durable) }
            engine.settle(on: disk)
            largest = max(largest, disk.usedBytes)
        }
        engine.checkInvariants()
        // About 1.5 kB live; segments of 2 kB, a checkpoint each 4 kB.
        #expect(largest < 24_000, "\(largest) bytes")
        #expect(engine.statistics.compactions > 20)
        let again = try LogEngine.open(disk: disk, settings: .tiny)
        #expect(again.openingReport.faults.isEmpty)
        for number in 1_980 ..< 2_000 { #expect(again.text("k\(number % 20)")?.hasPrefix("\(number) ") == true) }
    }

    /// What bounds compaction instead of a node's budget for background work: it follows what is stored, and where nothing is
    /// stored it comes to rest.
    @Test func compactionReadsNoMoreThanItsShareOfWhatIsStored() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        // It wants to read far more than it may.
        settings.compactionDeadPercent = 10
        settings.compactionReadShare = 1
        let engine = try LogEngine.open(disk: disk, settings: settings)
        func settle() -> Int { engine.settleAndCountCompacted(on: disk) }
        var (stored, read) = (0, 0)
        for number in 0 ..< 2_000 {
            let change = put("k\(number % 20)", "\(number) " + String(repeating: "x", count: 40))
            try engine.apply(Batch([change]))
            // The key, the value, and a record's head with its checksum.
            stored += 120
            if number % 4 == 0 { _ = engine.barrier(.durable) }
            read += settle()
            #expect(read <= stored * settings.compactionReadShare + settings.compactionStepBytes)
        }
        #expect(read > stored / 4, "it has to read \(stored) bytes' dead segments")
        _ = engine.barrier(.durable)
        let last = settle()
        #expect(last <= 4 * settings.segmentBytes + settings.compactionStepBytes)
        for _ in 0 ..< 100 {
            _ = engine.barrier(.durable)
            #expect(settle() == 0)
        }
        // Where time passes it goes on, a little at a time, until no segment is worth it.
        read = 0
        while true {
            engine.tidyUp()
            let step = settle()
            #expect(step <= 5 * settings.compactionStepBytes)
            if step == 0 { break }
            read += step
        }
        #expect(read > 0)
    }

    @Test(arguments: [false, true])
    func whatIsPutOffIsDoneAfterwardsOrOnceItsRoomIsUsedUp(goesOnWriting: Bool) throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        settings.compactionSpareBytes = 5_000
        let engine = try LogEngine.open(disk: disk, settings: settings)
        // Every fourth record stays alive: no segment dies by itself.
        func write(_ numbers: Range<Int>) throws {
            for number in numbers {
                engine.putOffTidying()
                try engine.apply(
                    Batch([put(number % 4 == 0 ? "k\(number)" : "hot", String(repeating: "x", count: 40))]))
                _ = engine.barrier(.durable)
                engine.settle(on: disk)
            }
        }
        // Two or three times as much dies as is spared otherwise.
        try write(0 ..< 200)
        #expect(engine.statistics.compactions == 0)
        if goesOnWriting {
            try write(200 ..< 600)
        } else {
            for _ in 0 ..< 10 {
                engine.tidyUp()
                _ = engine.barrier(.durable)
                engine.settle(on: disk)
            }
        }
        #expect(engine.statistics.compactions > 0)
    }

    /// With credit for whole segments, a segment's turn would come all at once, and requests would wait for it.
    @Test func nothingIsSavedUpWhileThereIsNothingToCompact() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        settings.segmentBytes = 64 << 10
        let engine = try LogEngine.open(disk: disk, settings: settings)
        var largest = 0
        for number in 0 ..< 6_000 {
            // Each key once: nothing dies. Then each once more.
            try engine.apply(Batch([put("k\(number % 3_000)", String(repeating: "x", count: 40))]))
            _ = engine.barrier(.written)
            largest = max(largest, engine.settleAndCountCompacted(on: disk))
        }
        #expect(engine.statistics.compactions > 0)
        #expect(largest <= 6 * settings.compactionStepBytes, "\(largest) bytes at once")
    }

    @Test func removingEverythingGivesItsSpaceBack() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .tiny)
        for number in 0 ..< 300 { try engine.commit([put("k\(number)", "value \(number)")], on: disk) }
        for number in 0 ..< 300 { try engine.commit([remove("k\(number)")], on: disk) }
        for number in 0 ..< 300 { try engine.commit([put("other", "\(number)")], on: disk) }
        engine.checkInvariants()
        #expect(engine.statistics.keys == 1)
        #expect(disk.usedBytes < 24_000, "\(disk.usedBytes) bytes for one key: \(engine.statistics)")
    }

    /// As a store's deletes go: written, overwritten by a marker, removed with a note. What is left does not depend on how
    /// many there were.
    @Test(arguments: [300, 3_000]) func anyNumberOfRemovalsLeavesNoMoreThanAConstant(count: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .tiny)
        for number in 0 ..< count {
            try engine.commit([put("k\(number)", "a value of some length \(number)")], on: disk)
        }
        for number in 0 ..< count { try engine.commit([put("k\(number)", "marker")], on: disk) }
        for number in 0 ..< count {
            let note = ByteBuffer(repeating: 3, count: 20)
            let gone = Change(group: group(0), key: bytes("k\(number)"), action: .remove, note: note)
            try engine.commit([gone], on: disk)
        }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        engine.checkInvariants()
        #expect(engine.statistics.keys == 0)
        // An empty store has a segment of 2 kB at most, and a checkpoint.
        #expect(disk.usedBytes < 16_000, "\(disk.usedBytes) bytes for nothing: \(engine.statistics)")
        let again = try LogEngine.open(disk: disk, settings: .tiny)
        #expect(again.count(in: group(0)) == 0)
    }

    /// The last checkpoint is that of a large index, and less is dead than is spared: no rule that counts on writes would act.
    @Test(arguments: [false, true]) func anIdleStoreGivesBackWhatWasRemoved(isOpenedAnew: Bool) throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        (settings.compactionSpareBytes, settings.checkpointShare) = (1 << 30, 100)
        var engine = try LogEngine.open(disk: disk, settings: settings)
        for number in 0 ..< 3_000 { try engine.commit([put("k\(number)", "value \(number)")], on: disk) }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        let kept = Set(stride(from: 0, to: 3_000, by: 100))
        for number in 0 ..< 3_000 where !kept.contains(number) { try engine.commit([remove("k\(number)")], on: disk) }
        if isOpenedAnew { engine = try LogEngine.open(disk: disk, settings: settings) }
        func tick() {
            engine.tidyUp()
            #expect(engine.settleAndCountCompacted(on: disk) <= 33 * settings.compactionStepBytes)
        }
        let before = disk.usedBytes
        for number in 0 ..< 3 * settings.compactionIdleTicks {
            if number % 10 == 0 { try engine.commit([put("other", "v")], on: disk) }
            tick()
        }
        #expect(engine.statistics.compactions == 0, "while keys change, however few, it spares")
        for _ in 0 ..< 3 * settings.compactionIdleTicks { tick() }
        #expect(disk.usedBytes < 16_000, "\(disk.usedBytes) of \(before) bytes are left: \(engine.statistics)")
        let written = engine.statistics.writtenBytes
        for _ in 0 ..< 100 { tick() }
        #expect(engine.statistics.writtenBytes == written, "it has come to rest")
        engine.checkInvariants()
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect(again.count(in: group(0)) == kept.count + 1)
        for number in kept { #expect(again.text("k\(number)") == "value \(number)") }
    }

    @Test("L6: a removal outlives the older puts of its key, also when the checkpoint is lost")
    func aRemovalIsNotDroppedWhileAnOlderSegmentMayHoldThePut() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        settings.segmentBytes = 440
        settings.smallSegmentLimit = 1_000
        let engine = try LogEngine.open(disk: disk, settings: settings)
        // The first segment: the doomed put among live ones, so that it is never worth compacting.
        try engine.commit(
            [put("doomed", "must not come back")] + (0 ..< 8).map { put("cold\($0)", "a value that stays") }, on: disk)
        try engine.commit([remove("doomed")], on: disk)
        #expect(engine.segments[2]?.removalBytes ?? 0 > 0, "the removal lies in the second segment")
        for number in 0 ..< 400 {
            try engine.commit([put("churn", "\(number) " + String(repeating: "x", count: 60))], on: disk)
        }
        #expect(engine.statistics.compactions > 0)
        let files = try disk.list()
        #expect(files.contains("0000000001.log"), "the put is still there: \(files)")
        #expect(!files.contains("0000000002.log"), "the removal's first segment is gone: \(files)")
        try disk.remove("index.checkpoint")
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect(again.get(group(0), bytes("doomed")) == .absent)
        #expect(again.count(in: group(0)) == 9)
    }

    @Test("L5: no segment goes before a checkpoint is durable that was taken after it was drained")
    func aSegmentWaitsForTheCheckpoint() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        settings.checkpointBytes = 1 << 40
        let engine = try LogEngine.open(disk: disk, settings: settings)
        for number in 0 ..< 400 {
            try engine.commit([put("k\(number % 5)", String(repeating: "x", count: 60))], on: disk)
        }
        #expect(engine.segments.all.contains { $0.state == .drained })
        #expect(disk.operations.removals == 0)
        engine.requestCheckpoint()
        var isRenamed = false
        while let work = engine.nextWork() {
            for step in work.steps {
                if case .rename = step {
                    isRenamed = true
                    #expect(engine.queue.durableEnd == engine.queue.appliedEnd)
                }
                if case .remove(let file) = step, file.hasSuffix(".log") { #expect(isRenamed) }
            }
            var events: [StorageEvent] = []
            engine.complete(work.perform(on: disk), into: &events)
        }
        #expect(disk.operations.removals > 1)
        #expect(!engine.segments.all.contains { $0.state == .drained })
    }

    @Test func aCheckpointIsNotRenamedBeforeTheLogIsDurable() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.apply(Batch([put("a", "1")]))
        engine.settle(on: disk)
        #expect(disk.fsyncedLength(of: "0000000001.log") == 0)
        engine.requestCheckpoint()
        engine.settle(on: disk)
        #expect(disk.fsyncedLength(of: "0000000001.log") > 0)
        #expect(disk.content(of: "index.checkpoint") != nil)
        disk.crash()
        let again = try LogEngine.open(disk: disk, settings: .still)
        #expect(again.openingReport.usedCheckpoint && again.openingReport.replayedBytes == 0)
        #expect(again.text("a") == "1")
    }

    @Test func writingGoesOnWhileACheckpointIsWritten() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.checkpointStepBytes = 64
        let engine = try LogEngine.open(disk: disk, settings: settings)
        for number in 0 ..< 200 { try engine.apply(Batch([put("k\(number)", "old")])) }
        engine.settle(on: disk)
        engine.requestCheckpoint()
        var pieces = 0
        while let work = engine.nextWork() {
            if case .append(_, file: "index.new") = work.steps.last {
                try engine.apply(
                    Batch([put("k\(pieces * 7 % 200)", "new \(pieces)"), remove("k\(pieces * 11 % 200)")]))
                pieces += 1
            }
            var events: [StorageEvent] = []
            engine.complete(work.perform(on: disk), into: &events)
        }
        #expect(pieces > 2)
        var broken: Set<String> = []
        let expected = Contents(of: engine, on: disk, broken: &broken)
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect(again.openingReport.usedCheckpoint)
        #expect(Contents(of: again, on: disk, broken: &broken) == expected)
    }

    @Test func manyStartsDoNotLeaveManySegments() throws {
        let disk = SimulatedDisk(seed: 1)
        for number in 0 ..< 100 {
            let engine = try LogEngine.open(disk: disk, settings: .tiny)
            #expect(engine.openingReport.faults.isEmpty)
            try engine.commit([put("k\(number)", "v"), put("same", "\(number)")], on: disk)
            if number % 10 == 9 { engine.requestCheckpoint() }
            engine.settle(on: disk)
        }
        let engine = try LogEngine.open(disk: disk, settings: .tiny)
        #expect(engine.count(in: group(0)) == 101)
        #expect(engine.statistics.segments < 20, "\(engine.statistics)")
    }

    @Test func openingWithoutWritingCreatesNothing() throws {
        let disk = SimulatedDisk(seed: 1)
        for _ in 0 ..< 5 { try LogEngine.open(disk: disk, settings: .tiny).settle(on: disk) }
        #expect(try disk.list().isEmpty)
    }

    @Test func replayHandsOutTheNotesBehindTheCheckpoint() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.commit([put("a", "1", note: "dot 1"), put("b", "1", note: "dot 2")], on: disk)
        engine.beforeCheckpoint = { record throws(StorageFailure) in
            try record(MetadataChange(name: "clock", value: bytes("up to 2")))
        }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        try engine.commit([put("a", "2", note: "dot 3")], on: disk)
        try engine.commit([remove("b", note: "dot 4"), put("a", "3", note: "dot 5")], on: disk)
        var replayed: [String] = []
        let again = try LogEngine.open(disk: disk, settings: .still) { replayed.append(String(buffer: $0.note)) }
        #expect(again.metadata("clock") == bytes("up to 2"))
        #expect(replayed == ["dot 3", "dot 4", "dot 5"])
        // Without the checkpoint: everything, and the summary is in the log all the same.
        try disk.remove("index.checkpoint")
        replayed = []
        let full = try LogEngine.open(disk: disk, settings: .still) { replayed.append(String(buffer: $0.note)) }
        #expect(full.metadata("clock") == bytes("up to 2"))
        #expect(Array(replayed.prefix(5)) == ["dot 1", "dot 2", "dot 3", "dot 4", "dot 5"])
    }

    @Test(arguments: [0, 250, 750]) func aPhaseHastensTheFirstCheckpointAlone(phase: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        (settings.checkpointBytes, settings.checkpointShare) = (100_000, 0)
        let engine = try LogEngine.open(disk: disk, settings: settings)
        engine.staggerCheckpoints(phase: phase)
        var checkpointsAfter: [Int] = []
        engine.beforeCheckpoint = { _ in checkpointsAfter.append(engine.counters.acceptedBytes / 10_000) }
        defer { engine.beforeCheckpoint = nil }
        for _ in 0 ..< 20 { try engine.commit([put("k", String(repeating: "v", count: 9_999))], on: disk) }
        let first = try #require([0: 10, 250: 8, 750: 3][phase])
        #expect(checkpointsAfter == [first, first + 10])
    }

    @Test func aRefusedSummaryMeansNoCheckpoint() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.commit([put("a", "1", note: "dot 1")], on: disk)
        engine.beforeCheckpoint = { _ throws(StorageFailure) in throw .valueTooLarge(bytes: 101, limit: 100) }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        #expect(disk.content(of: "index.checkpoint") == nil)
        _ = engine.barrier(.durable)
        let events = engine.settle(on: disk)
        guard case .faultFound(let fault) = events.last else {
            Issue.record("\(events)")
            return
        }
        #expect(fault.extent == .nothing && fault.reason.contains("at most 100"), "\(fault)")
        engine.beforeCheckpoint = nil
        engine.requestCheckpoint()
        #expect(engine.isWorkingInBackground)
        engine.settle(on: disk)
        #expect(!engine.isWorkingInBackground)
        #expect(disk.content(of: "index.checkpoint") != nil)
    }

    /// Each may be larger than what callers store, and all together larger than a piece of the checkpoint.
    @Test func largeSummariesMakeACheckpointToo() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.limits.maxValueBytes = 100
        settings.limits.maxBatchBytes = 100
        settings.checkpointStepBytes = 256
        let engine = try LogEngine.open(disk: disk, settings: settings)
        let summary = bytes(String(repeating: "x", count: 200))
        engine.beforeCheckpoint = { record throws(StorageFailure) in
            for place in 0 ..< 10 { try record(MetadataChange(name: "clock \(place)", value: summary)) }
        }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        #expect(disk.content(of: "index.checkpoint") != nil)
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect(again.openingReport.usedCheckpoint)
        for place in 0 ..< 10 { #expect(again.metadata("clock \(place)") == summary) }
    }

    /// What it has written so far takes room that the log needs.
    @Test func aCheckpointIsGivenUpWhereTheDiskIsFull() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.checkpointStepBytes = 64
        let engine = try LogEngine.open(disk: disk, settings: settings)
        for number in 0 ..< 20 { try engine.commit([put("k\(number)", "1")], on: disk) }
        engine.requestCheckpoint()
        var events: [StorageEvent] = []
        let begun = try #require(engine.nextWork())
        engine.complete(begun.perform(on: disk), into: &events)
        #expect(disk.content(of: "index.new") != nil)
        try engine.apply(Batch([put("k", "2")]))
        _ = engine.barrier(.durable)
        while engine.writability == .writable, let work = engine.nextWork() {
            let isLog = work.lane == .write
            engine.complete(
                isLog ? DiskCompletion(id: work.id, outcome: .failed(.full("no room"))) : work.perform(on: disk),
                into: &events)
        }
        #expect(engine.writability == .readOnly(.diskFull("no room")))
        engine.settle(on: disk)
        #expect(disk.content(of: "index.new") == nil)
        for _ in 0 ... settings.refusalsPerProbe { _ = try? engine.apply(Batch([put("k", "3")])) }
        engine.settle(on: disk)
        #expect(engine.writability == .writable)
        #expect(disk.content(of: "index.checkpoint") != nil)
    }

    /// Else one bad sector would keep all removals in newer segments for ever.
    /// With many more keys the segment is read whole.
    @Test(arguments: [0, 5_000]) func anUnreadableSectorTakesNoMoreWithItThanItsRecords(moreKeys: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.tiny
        settings.segmentBytes = 64 << 10
        settings.compactionStepBytes = 16 << 10
        let engine = try LogEngine.open(disk: disk, settings: settings)
        let value = String(repeating: "x", count: 500)
        // So long that many a record's head crosses the end of a page.
        func name(_ number: Int) -> String { "k\(number)" + String(repeating: "-", count: 40) }
        for number in 0 ..< 100 { try engine.commit([put(name(number), value)], on: disk) }
        try engine.commit((0 ..< moreKeys).map { put("more\($0)", "") }, on: disk)
        let bad = 20_480 ..< 24_576
        func settle() {
            var events: [StorageEvent] = []
            while let work = engine.nextWork() {
                let isBad = work.steps.contains { step in
                    guard case .read("0000000001.log", let offset, let count) = step else { return false }
                    return (Int(offset) ..< Int(offset) + count).overlaps(bad)
                }
                let failure = DiskCompletion(id: work.id, outcome: .failed(.io("bad sector")))
                engine.complete(isBad ? failure : work.perform(on: disk), into: &events)
            }
        }
        func overwrite(where isHot: (Int) -> Bool) throws {
            for number in 0 ..< 100 where isHot(number) {
                try engine.apply(Batch([put(name(number), value)]))
                _ = engine.barrier(.durable)
                settle()
                engine.tidyUp()
            }
        }
        // Some keys are cold: one of them lies in the bad sector.
        for _ in 0 ..< 5 { try overwrite { $0 % 10 != 0 } }
        #expect(try disk.list().contains("0000000001.log"))
        try overwrite { $0 == 40 }
        for _ in 0 ..< 5 { try overwrite { $0 % 10 != 0 } }
        #expect(try !disk.list().contains("0000000001.log"))
        for number in 0 ..< 100 { #expect(engine.text(name(number)) == value) }
    }

    @Test("INV 26: every note is in the replay or in a summary taken at a checkpoint, whatever was compacted and lost")
    func noNoteIsLostBetweenSummaryAndReplay() throws {
        let disk = SimulatedDisk(seed: 1)
        var generator = SeededGenerator(seed: 11)
        var known: Set<Int> = []
        var next = 0
        var acknowledged = 0
        for life in 0 ..< 40 {
            if life % 3 == 1 { disk.rot("index.checkpoint") }
            var replayed: Set<Int> = []
            let engine = try LogEngine.open(disk: disk, settings: .tiny) { record in
                if let number = Int(String(buffer: record.note)) { replayed.insert(number) }
            }
            let summary = engine.metadata("clock").map { String(buffer: $0) } ?? ""
            known = Set(summary.split(separator: " ").compactMap { Int($0) }).union(replayed)
            #expect(known.isSuperset(of: 0 ..< acknowledged), "life \(life)")
            next = max(acknowledged, (known.max() ?? -1) + 1)
            engine.beforeCheckpoint = { record throws(StorageFailure) in
                let all = known.sorted().map(String.init).joined(separator: " ")
                try record(MetadataChange(name: "clock", value: bytes(all)))
            }
            for _ in 0 ..< generator.below(60) {
                try engine.apply(
                    Batch([put("k\(generator.below(6))", String(repeating: "v", count: 30), note: "\(next)")]))
                known.insert(next)
                next += 1
                let ticket = engine.barrier(.durable)
                if generator.chance(2, in: 3), engine.settle(on: disk).contains(.barrierCompleted(ticket)) {
                    acknowledged = next
                }
            }
            disk.crash()
        }
        #expect(acknowledged > 300)
    }
}

extension LogEngine {
    /// Does all that is to be done; returns how many bytes compaction has read for it.
    fileprivate func settleAndCountCompacted(on disk: SimulatedDisk) -> Int {
        var read = 0
        var events: [StorageEvent] = []
        while let work = nextWork() {
            for case .read(_, _, let count) in work.steps where work.lane == .background { read += count }
            complete(work.perform(on: disk), into: &events)
        }
        return read
    }
}

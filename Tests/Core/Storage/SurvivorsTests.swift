// Compaction reads what is alive of a segment where the index is small enough to be searched, and else all of it: with the same outcome.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct SurvivorsTests {
    private let disk = SimulatedDisk(seed: 1)
    private let first = LogFormat.file(of: 1)
    private let value = String(repeating: "v", count: 100)
    private var settings: LogEngine.Settings {
        var settings = LogEngine.Settings.tiny
        (settings.segmentBytes, settings.compactionStepBytes, settings.recentBytes) = (16_000, 200, 0)
        return settings
    }

    /// Its first segment has a hundred keys, in several groups, and metadata.
    private func store(withMoreKeys more: Int) throws -> LogEngine {
        let engine = try LogEngine.open(disk: disk, settings: settings)
        let metadata = [MetadataChange(name: "who", value: bytes("me"))]
        try engine.commit((0 ..< 100).map { put("k\($0)", value, in: UInt16($0 % 7)) }, metadata: metadata, on: disk)
        let others = [put("large", String(repeating: "x", count: 16_000))] + (0 ..< more).map { put("more\($0)", "") }
        try engine.commit(others, on: disk)
        return engine
    }

    /// Overwrites all but every tenth key, and lets compaction come to its end. Returns the bytes that were read of the segment.
    @discardableResult
    private func compact(_ engine: LogEngine, betweenSteps: () throws -> Void = {}) throws -> Int {
        try engine.apply(Batch((0 ..< 100).filter { $0 % 10 != 0 }.map { put("k\($0)", value, in: UInt16($0 % 7)) }))
        var (read, events) = (0, [StorageEvent]())
        for _ in 0 ..< 40 {
            engine.tidyUp()
            _ = engine.barrier(.durable)
            engine.requestCheckpoint()
            while let work = engine.nextWork() {
                for case .read(first, _, let count) in work.steps { read += count }
                if work.id == engine.compaction.workID { try betweenSteps() }
                engine.complete(work.perform(on: disk), into: &events)
            }
        }
        engine.checkInvariants()
        return read
    }

    @Test(arguments: [0, 2_000]) func whatIsDeadIsNotReadUnlessTheIndexIsLarge(moreKeys: Int) throws {
        let read = try compact(store(withMoreKeys: moreKeys))
        #expect(moreKeys == 0 ? read < 1_500 : read > 12_000, "\(read) bytes")
        #expect(try !disk.list().contains(first))
        try disk.remove(LogFormat.checkpointFile)
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect((0 ..< 100).allSatisfy { again.get(group(UInt16($0 % 7)), bytes("k\($0)")) == .found(bytes(value)) })
        #expect(again.metadata("who") == bytes("me"))
    }

    @Test func whatIsWrittenDuringTheSearchStaysTheNewest() throws {
        let engine = try store(withMoreKeys: 0)
        var left = [90, 0, 60, 20, 40, 80]
        let changed = left
        try compact(engine) {
            if let key = left.popLast() { try engine.apply(Batch([put("k\(key)", "new", in: UInt16(key % 7))])) }
        }
        #expect(try left.isEmpty && !disk.list().contains(first))
        for key in 0 ..< 100 {
            let expected = bytes(changed.contains(key) ? "new" : value)
            #expect(engine.get(group(UInt16(key % 7)), bytes("k\(key)")) == .found(expected))
        }
    }

    /// In its head, and in its value.
    @Test(arguments: [0, 2_000], [9, 100]) func aRottenSurvivorStaysLostAndTheOthersMove(moreKeys: Int, byte: Int)
        throws
    {
        let engine = try store(withMoreKeys: moreKeys)
        let place = try #require(bytes("k70").withUnsafeReadableBytes { engine.index.find(group(0), $0) })
        disk.rot(first, at: Int(place.offset) + byte)
        try compact(engine)
        #expect(engine.segments[1]?.liveRecords == 1 && engine.segments[1]?.isUnreadable == true)
        if case .corrupt = engine.get(group(0), bytes("k70")) {} else { Issue.record("it is not known to be lost") }
    }
}

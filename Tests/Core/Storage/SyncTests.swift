// Barriers without an fsync beside those that have one.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct SyncTests {
    private let disk = SimulatedDisk(seed: 1)
    private let engine: LogEngine

    init() throws {
        engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.commit([put("first", "1")], on: disk)
        _ = engine.barrier(.written)
        _ = engine.settle(on: disk)
    }

    /// What is to be done, by lane.
    private func works() -> [DiskWork] {
        var works: [DiskWork] = []
        while let work = engine.nextWork() { works.append(work) }
        return works
    }

    private func complete(_ work: DiskWork) -> [StorageEvent] {
        var events: [StorageEvent] = []
        engine.complete(work.perform(on: disk), into: &events)
        return events
    }

    private func store(_ key: String) throws { try engine.apply(Batch([put(key, "x")])) }

    @Test func aFewRecordsWaitForTheBarrierThatWasPromised() throws {
        engine.putOffWriting()
        try store("a")
        #expect(works().isEmpty && engine.text("a") == "x")
        let written = engine.barrier(.written)
        engine.putOffWriting()
        #expect(works().flatMap(complete) == [.barrierCompleted(written)])
        try engine.apply(Batch([put("many", String(repeating: "x", count: FlushState.mostPutOff))]))
        #expect(works().map(complete).count == 1)
        _ = engine.barrier(.written)
        engine.settle(on: disk)
        try store("b")
        #expect(works().count == 1, "no barrier is promised any more")
    }

    @Test func whoAsksForNoFsyncWaitsForNone() throws {
        try store("a")
        let durable = engine.barrier(.durable)
        let write = try #require(works().first)
        #expect(write.lane == .write)
        #expect(complete(write).isEmpty)
        let sync = works()
        #expect(sync.map(\.lane) == [.sync])
        // While it is under way.
        try store("b")
        let written = engine.barrier(.written)
        let later = engine.barrier(.durable)
        let more = works()
        #expect(more.map(\.lane) == [.write])
        #expect(complete(more[0]) == [.barrierCompleted(written)])
        #expect(works().isEmpty, "one fsync at a time")
        // It began before the second one was written, and vouches for the first alone.
        #expect(complete(sync[0]) == [.barrierCompleted(durable)])
        let last = works()
        #expect(last.map(\.lane) == [.sync])
        #expect(complete(last[0]) == [.barrierCompleted(later)])
        #expect(works().isEmpty)
        engine.checkInvariants()
        disk.crash()
        #expect(try LogEngine.open(disk: disk, settings: .still).keyTexts() == ["a", "b", "first"])
    }

    /// The end of a segment is fsynced too: it waits for the fsync that is under way, and the next one for it.
    @Test func neverAreTwoFsyncsUnderWay() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .tiny)
        var generator = SeededGenerator(seed: 1)
        var waiting: [DiskWork] = []
        var most = 0
        var (syncs, seals) = (0, 0)
        for number in 0 ..< 4_000 {
            try engine.apply(Batch([put("k\(number % 50)", String(repeating: "x", count: 60))]))
            _ = engine.barrier(generator.chance(1, in: 3) ? .durable : .written)
            while let work = engine.nextWork() { waiting.append(work) }
            let fsyncing = waiting.filter { work in
                (work.lane == .write || work.lane == .sync)
                    && work.steps.contains { if case .fsync = $0 { true } else { false } }
            }
            most = max(most, fsyncing.count)
            syncs += fsyncing.count { $0.lane == .sync }
            seals += fsyncing.count { $0.lane == .write }
            if generator.chance(2, in: 3), !waiting.isEmpty {
                let work = waiting.remove(at: generator.below(waiting.count))
                var events: [StorageEvent] = []
                engine.complete(work.perform(on: disk), into: &events)
            }
        }
        #expect(most == 1)
        #expect(syncs > 10 && seals > 10, "\(syncs) syncs, \(seals) ends of segments")
        engine.checkInvariants()
    }

    /// However much is written meanwhile.
    @Test func whoAsksForAnFsyncGetsOne() throws {
        try store("a")
        let durable = engine.barrier(.durable)
        var completed: [StorageEvent] = []
        for number in 0 ..< 4 {
            for work in works() { completed += complete(work) }
            try store("b\(number)")
            _ = engine.barrier(.written)
        }
        #expect(completed.contains(.barrierCompleted(durable)))
    }

    @Test func aWriteThatEndsAfterAFailedFsyncMendsNothing() throws {
        try store("a")
        let durable = engine.barrier(.durable)
        for work in works() { _ = complete(work) }
        let sync = try #require(works().first)
        try store("b")
        let written = engine.barrier(.written)
        let write = try #require(works().first)
        var events: [StorageEvent] = []
        engine.complete(DiskCompletion(id: sync.id, outcome: .failed(.io("gone"))), into: &events)
        #expect(events == [.barrierFailed(durable, .io("gone")), .writableChanged(.readOnly(.io("gone")))])
        #expect(complete(write) == [.barrierCompleted(written)])
        #expect(engine.writability == .readOnly(.io("gone")))
        #expect(throws: StorageFailure.io("gone")) { try store("c") }
    }

    /// A full disk is tried again, and writes only what it had no room for.
    @Test func aFullDiskDoesNotHideAFailedFsync() throws {
        try store("a")
        _ = engine.barrier(.durable)
        for work in works() { _ = complete(work) }
        let sync = try #require(works().first)
        try store("b")
        let written = engine.barrier(.written)
        let write = try #require(works().first)
        var events: [StorageEvent] = []
        engine.complete(DiskCompletion(id: sync.id, outcome: .failed(.io("gone"))), into: &events)
        events = []
        engine.complete(DiskCompletion(id: write.id, outcome: .failed(.full("no room"))), into: &events)
        #expect(events == [.barrierFailed(written, .diskFull("no room"))])
        #expect(engine.writability == .readOnly(.io("gone")))
    }

    @Test func whatWasToBeTriedAgainOnAFullDiskIsNotAfterAFailedFsync() throws {
        try store("a")
        _ = engine.barrier(.durable)
        for work in works() { _ = complete(work) }
        let sync = try #require(works().first)
        try store("b")
        _ = engine.barrier(.written)
        let write = try #require(works().first)
        var events: [StorageEvent] = []
        engine.complete(DiskCompletion(id: write.id, outcome: .failed(.full("no room"))), into: &events)
        engine.probeWritable()
        #expect(works().isEmpty, "the fsync is under way")
        engine.complete(DiskCompletion(id: sync.id, outcome: .failed(.io("gone"))), into: &events)
        #expect(works().isEmpty)
        #expect(engine.writability == .readOnly(.io("gone")))
    }

    /// The log's marks say how much of it was fsynced (L3): never more than the last fsync began with.
    @Test func whatIsWrittenBesideAnFsyncMayBeLost() throws {
        try store("a")
        _ = engine.barrier(.durable)
        for work in works() { _ = complete(work) }
        let sync = try #require(works().first)
        // It is done on the disk before the rest is written.
        let done = sync.perform(on: disk)
        try store("b")
        _ = engine.barrier(.written)
        for work in works() { _ = complete(work) }
        var events: [StorageEvent] = []
        engine.complete(done, into: &events)
        try store("c")
        _ = engine.barrier(.written)
        for work in works() { _ = complete(work) }
        disk.crash()
        let again = try LogEngine.open(disk: disk, settings: .still)
        #expect(again.openingReport.faults.isEmpty)
        #expect(again.text("a") == "x")
    }
}

// L3: the last flush gets its mark although no further one comes, so that rot in it is no torn tail.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct MarkTests {
    private let disk = SimulatedDisk(seed: 1)

    /// - Parameter strength: of an earlier barrier. After `.written`, fsyncs have a lane of their own.
    private func store(after strength: BarrierStrength = .durable) throws -> LogEngine {
        let engine = try LogEngine.open(disk: disk, settings: .still)
        _ = engine.barrier(strength)
        try engine.commit([put("lock", "free")], on: disk)
        try engine.commit([put("lock", "taken")], on: disk)
        return engine
    }

    private func rest(_ engine: LogEngine, ticks: Int = 2) {
        for _ in 0 ..< ticks {
            engine.tidyUp()
            engine.settle(on: disk)
        }
    }

    /// How many bytes of the log there are in which a flipped bit makes the lock go back unnoticed.
    private func silentLosses(afterPowerCut: Bool = false) throws -> Int {
        let files = try disk.list().filter { $0.hasSuffix(".log") }
        let contents = try files.map { file in
            Array(try #require(disk.content(of: file)).prefix(afterPowerCut ? disk.fsyncedLength(of: file) : .max))
        }
        var losses = 0
        for (rotten, content) in zip(files, contents) {
            for place in content.indices {
                let copy = SimulatedDisk(seed: UInt64(place))
                for (file, content) in zip(files, contents) { copy.place(content, in: file) }
                copy.rot(rotten, at: place)
                let engine = try LogEngine.open(disk: copy, settings: .still)
                var broken: Set<String> = []
                let found = Contents(of: engine, on: copy, broken: &broken)
                let isTold = engine.openingReport.hasUnknownLosses || !broken.isEmpty
                if !isTold, found.values["\(group(0))/lock"] != "taken" { losses += 1 }
            }
        }
        return losses
    }

    @Test(arguments: [BarrierStrength.durable, .written])
    func anIdleStoreMarksItsLastFlushOnceAndWithoutAnFsync(strength: BarrierStrength) throws {
        let engine = try store(after: strength)
        let before = engine.statistics
        rest(engine)
        #expect(try silentLosses() == 0)
        rest(engine, ticks: 40)
        #expect(engine.statistics.flushes == before.flushes + 1)
        let ticket = engine.barrier(.durable)
        #expect(engine.settle(on: disk) == [.barrierCompleted(ticket)])
        #expect(engine.statistics.fsyncs == before.fsyncs, "no barrier waits for the mark")
        engine.checkInvariants()
    }

    @Test func aStoreThatIsWrittenInEachTickWritesNothingMore() throws {
        let engine = try store()
        let before = engine.statistics
        for number in 1 ... 5 {
            try engine.commit([put("k", "\(number)")], on: disk)
            rest(engine, ticks: 1)
        }
        #expect(engine.statistics.flushes == before.flushes + 5 && engine.statistics.fsyncs == before.fsyncs + 5)
    }

    @Test(arguments: [BarrierStrength.durable, .written], [0, 2])
    func beforeAStopEachBarrierWaitsForItsMark(strength: BarrierStrength, idleTicks: Int) throws {
        let engine = try store(after: strength)
        rest(engine, ticks: idleTicks)
        engine.prepareToStop()
        var events: [StorageEvent] = []
        let first = engine.barrier(.durable)
        engine.complete(try #require(engine.nextWork()).perform(on: disk), into: &events)
        let second = engine.barrier(.durable)
        #expect(events + engine.settle(on: disk) == [.barrierCompleted(first), .barrierCompleted(second)])
        #expect(try silentLosses(afterPowerCut: true) == 0)
        engine.checkInvariants()
    }

    @Test func whatOpeningWritesAnewIsMarkedDurably() throws {
        _ = try store()
        disk.crash()
        let engine = try LogEngine.open(disk: disk, settings: .still)
        #expect(engine.settle(on: disk).isEmpty)
        // Compaction removes the segment that the copy was made of.
        try disk.truncate(LogFormat.file(of: 1), to: UInt64(try #require(engine.segments[1]).length))
        #expect(try silentLosses(afterPowerCut: true) == 0)
    }
}

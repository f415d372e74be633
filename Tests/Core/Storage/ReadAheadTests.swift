// What a scan reads ahead: one piece of work for many records, and never another answer.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct ReadAheadTests {
    private let disk = SimulatedDisk(seed: 1)
    private let engine: LogEngine

    /// k0 to k9, which only the disk has.
    init() throws {
        var settings = LogEngine.Settings.still
        settings.recentBytes = 0
        engine = try LogEngine.open(disk: disk, settings: settings)
        try engine.commit((0 ..< 10).map { put("k\($0)", "v\($0)") }, on: disk)
        disk.faults.blockingReads = 1_000
    }

    /// Nil where the key is answered at once.
    private func ticket(_ key: String) -> LoadTicket? {
        if case .pending(let ticket) = engine.get(group(0), bytes(key)) { ticket } else { nil }
    }

    private func scan(bytes limit: Int = 1_000) throws -> (ticket: LoadTicket, work: DiskWork) {
        let first = try #require(ticket("k0"))
        engine.readAhead(of: first, (1 ..< 10).map { bytes("k\($0)") }[...], bytes: limit)
        return (first, try #require(engine.nextWork()))
    }

    @discardableResult
    private func finish(_ work: DiskWork) -> [StorageEvent] {
        var events: [StorageEvent] = []
        engine.complete(work.perform(on: disk), into: &events)
        return events
    }

    @Test func oneWorkApartFromRequestsBringsAllForOneTick() throws {
        let (first, work) = try scan()
        #expect(work.lane == .background)
        #expect(finish(work) == [.loaded(first, .found(bytes("v0")))])
        for number in 1 ..< 10 { #expect(engine.text("k\(number)") == "v\(number)") }
        #expect(engine.nextWork() == nil)
        #expect(ticket("k1") != nil)
    }

    /// The scrub wants the disk's records: one that was left out would have all behind it read ahead again.
    @Test(arguments: [false, true]) func whatMemoryHasIsReadOnlyForWhoeverPassesIt(rereads: Bool) throws {
        let disk = SimulatedDisk(seed: 2)
        var settings = LogEngine.Settings.still
        settings.recentBytes = 64 << 10
        let engine = try LogEngine.open(disk: disk, settings: settings)
        // The first is too long to be kept.
        try engine.commit([put("k0", String(repeating: "v", count: 5_000)), put("k1", "v1")], on: disk)
        disk.faults.blockingReads = 1_000
        let first = rereads ? engine.reread(group(0), bytes("k0")) : engine.get(group(0), bytes("k0"))
        for case .pending(let ticket) in [first] { engine.readAhead(of: ticket, [bytes("k1")], bytes: 10_000) }
        #expect(engine.nextWork()?.steps.count == (rereads ? 2 : 1))
    }

    @Test func noMoreIsReadThanTheScanHasRoomFor() throws {
        finish(try scan(bytes: 3 * "k0v0".count).work)
        #expect(engine.text("k2") == "v2")
        #expect(ticket("k3") != nil)
    }

    @Test func whatIsStoredMeanwhileCounts() throws {
        let (_, work) = try scan()
        try engine.commit([put("k1", "new"), remove("k2")], on: disk)
        finish(work)
        disk.faults.blockingReads = 0
        #expect(engine.text("k1") == "new")
        #expect(engine.get(group(0), bytes("k2")) == .absent)
    }

    @Test func rotIsFoundInWhatWasReadAhead() throws {
        let (_, work) = try scan()
        for case .read(let file, let offset, let count) in [work.steps[4]] {
            disk.rot(file, at: Int(offset) + count - 1)
        }
        finish(work)
        let broken = (1 ..< 10).filter {
            if case .corrupt = engine.get(group(0), bytes("k\($0)")) { true } else { false }
        }
        #expect(broken == [4])
    }

    @Test func aFailureIsNotBlamedOnTheFirstRecord() throws {
        let (first, work) = try scan()
        disk.faults.failingReads = 1_000
        #expect(finish(work).isEmpty)
        disk.faults.failingReads = 0
        #expect(engine.settle(on: disk) == [.loaded(first, .found(bytes("v0")))])
        #expect(engine.statistics.faults == 0)
    }
}

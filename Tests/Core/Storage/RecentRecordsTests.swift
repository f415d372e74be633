// What was stored or read lately is read from memory: the right bytes, none that the ring has come round to, and none lost to rot.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct RecentRecordsTests {
    @Test(arguments: 1 ... 20 as ClosedRange<UInt64>)
    func aKeyHasItsNewestValueOrIsNotInMemory(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let capacity = 2_000 + random.below(20_000)
        var queue = WriteQueue(nextNumber: 1, previous: (0, 0), recentBytes: capacity)
        var stored: [Int: (value: ByteBuffer, location: Location)] = [:]
        var (kept, gone) = (0, 0)
        for number in 0 ..< 4_000 {
            let key = random.below(80)
            let name = bytes("key \(key)")
            let isLong = random.chance(1, in: 200)
            let length = isLong ? RecentRecords.longest - 30 + random.below(20) : random.below(200)
            let value = ByteBuffer(repeating: UInt8(truncatingIfNeeded: number), count: length)
            if queue.mustRoll(for: 40 + length, segmentBytes: 3_000) { _ = queue.roll() }
            let isRemoved = random.chance(1, in: 8)
            let location = name.withUnsafeReadableBytes { key in
                value.withUnsafeReadableBytes { value in
                    let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
                    let head = RecordHead(
                        kind: isRemoved ? .remove : .put, flags: 0, group: group(1), keyLength: key.count,
                        valueLength: isRemoved ? 0 : value.count,
                        bodyChecksum: isRemoved ? 0 : RecordHead.bodyChecksum(nothing, value))
                    return queue.append(head, key: key, note: nothing, value: isRemoved ? nothing : value)
                }
            }
            stored[key] = isRemoved ? nil : (value, location)

            let other = random.below(80)
            let found = queue.recent.value(of: bytes("key \(other)"), in: group(1))
            #expect(found == nil || found == stored[other]?.value)
            #expect(queue.recent.value(of: bytes("key \(other)"), in: group(2)) == nil)
            guard let location = stored[other]?.location else { continue }
            let record = queue.recent.record(of: bytes("key \(other)"), in: group(1))
            #expect(record == (found == nil ? nil : queue.bytes(at: location)))
            if found == nil { gone += 1 } else { kept += 1 }
        }
        #expect(kept > 100 && gone > 10, "\(kept) kept, \(gone) gone")
    }

    /// A store that has "k" on its disk alone.
    private func reopened(_ disk: SimulatedDisk) throws -> LogEngine {
        let engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.commit([put("k", "value", note: "note"), put("other", "else")], on: disk)
        // Opening writes the last batch anew.
        try engine.commit([put("last", "one")], on: disk)
        return try LogEngine.open(disk: disk, settings: .still)
    }

    @Test(arguments: [0, 1_000]) func whatWasReadIsNotReadAgainButByTheScrub(blockingReads: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try reopened(disk)
        engine.settle(on: disk)
        disk.faults.blockingReads = blockingReads
        let asksTheDisk = [engine.reread, engine.get, engine.get, engine.reread].map { read in
            let before = disk.operations.reads
            var result = read(group(0), bytes("k"))
            for case .loaded(_, let loaded) in engine.settle(on: disk) { result = loaded }
            #expect(result == .found(bytes("value")))
            return disk.operations.reads > before
        }
        #expect(asksTheDisk == [true, true, false, true])
    }

    /// From memory, the write queue and the system's cache; neither what has to be waited for nor what has rotted.
    @Test(arguments: ["new", String(repeating: "too long to be kept", count: 300), nil], [false, true])
    func whatWasReadGivesWayToWhatIsStored(value: String?, isReadOvertaken: Bool) throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try reopened(disk)
        engine.settle(on: disk)
        disk.faults.blockingReads = 1_000
        _ = engine.get(group(0), bytes("k"))
        disk.faults.blockingReads = 0
        let read = try #require(engine.nextWork()).perform(on: disk)
        var events: [StorageEvent] = []
        if !isReadOvertaken { engine.complete(read, into: &events) }
        try engine.commit([value.map { put("k", $0) } ?? remove("k")], on: disk)
        if isReadOvertaken { engine.complete(read, into: &events) }
        #expect(engine.text("k") == value)
    }

    @Test func theDiskIsAskedOnlyForWhatIsNotInMemoryAnyMore() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.recentBytes = 4_000
        let engine = try LogEngine.open(disk: disk, settings: settings)
        try engine.commit([put("first", "1")], on: disk)
        let before = disk.operations.reads
        #expect(engine.text("first") == "1")
        #expect(disk.operations.reads == before)
        #expect(engine.reread(group(0), bytes("first")) == .found(bytes("1")))
        #expect(disk.operations.reads == before + 1)
        for number in 0 ..< 100 { try engine.commit([put("k\(number)", "value")], on: disk) }
        #expect(engine.text("first") == "1")
        #expect(disk.operations.reads == before + 2)
        #expect(try LogEngine.open(disk: disk, settings: settings).text("k99") == "value")
    }

    @Test func aKeyThatIsWrittenOftenPushesNoOtherOut() throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.recentBytes = 4_000
        let engine = try LogEngine.open(disk: disk, settings: settings)
        // It grows beyond its room several times, each time with a neighbour behind it.
        for number in 0 ..< 500 {
            let value = String(repeating: "x", count: number / 10)
            try engine.commit([put("hot", value), put("k\(number / 100)", "cold")], on: disk)
            let before = disk.operations.reads
            #expect(engine.text("hot") == value && (0 ... number / 100).allSatisfy { engine.text("k\($0)") == "cold" })
            try #require(disk.operations.reads == before)
        }
    }

    @Test func anIndexThatPointsAtAnotherKeysRecordGivesNoAnswerFromMemoryEither() throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try LogEngine.open(disk: disk, settings: .still)
        try engine.commit([put("k", "value"), put("other", "else")], on: disk)
        let location = try #require(bytes("other").withUnsafeReadableBytes { engine.index.find(group(0), $0) })
        bytes("k").withUnsafeReadableBytes { engine.index.misplace(group(0), $0, location) }
        #expect(engine.text("k") == "value", "memory finds it without the index")
        guard case .corrupt = engine.reread(group(0), bytes("k")) else {
            Issue.record("read as \(engine.reread(group(0), bytes("k")))")
            return
        }
    }

    @Test(arguments: [false, true]) func whatRotsWhileMemoryHasItIsWrittenAnew(wasRead: Bool) throws {
        let disk = SimulatedDisk(seed: 1)
        let engine = try wasRead ? reopened(disk) : LogEngine.open(disk: disk, settings: .still)
        if wasRead {
            #expect(engine.text("k") == "value")
        } else {
            try engine.commit([put("k", "value", note: "note"), put("other", "else")], on: disk)
        }
        let file = "0000000001.log"
        let content = try #require(disk.content(of: file))
        let place = try #require(
            (0 ..< content.count - 5).first { Array(content[$0 ..< $0 + 5]) == Array("value".utf8) })
        disk.rot(file, at: place)

        #expect(engine.reread(group(0), bytes("k")) == .found(bytes("value")))
        let ticket = engine.barrier(.durable)
        let events = engine.settle(on: disk)
        #expect(events.contains(.barrierCompleted(ticket)))
        let faults = events.compactMap { if case .faultFound(let fault) = $0 { fault } else { nil } }
        #expect(faults.map(\.extent) == [.knownKeys])
        engine.checkInvariants()

        let again = try LogEngine.open(disk: disk, settings: .still)
        #expect(again.text("k") == "value")
        #expect(again.text("other") == "else")
    }
}

// Disks of a known size, at default settings: garbage never fills one, and a full one takes deletes and recovers.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct DiskSpaceTests {
    private static let size = 1 << 20
    private let disk = SimulatedDisk(seed: 1, size: size)
    private let value = String(repeating: "x", count: 2_000)

    /// Writes as a node does: asks for room, and waits for it where it is coming. False where it is refused.
    private func write(_ key: String, _ value: String, _ need: RoomNeed, to engine: LogEngine) throws -> Bool {
        let bytes = value.utf8.count + 64
        for _ in 0 ..< 3 where !engine.hasRoom(for: bytes, need) {
            guard engine.willHaveRoom(for: bytes, need) else { return false }
            engine.settle(on: disk)
        }
        try #require(engine.hasRoom(for: bytes, need), "room was promised and has not come")
        try engine.apply(Batch([put(key, value)]))
        let ticket = engine.barrier(.durable)
        let events = engine.settle(on: disk)
        try #require(events == [.barrierCompleted(ticket)])
        return true
    }

    /// Returns how many keys it took.
    private func fill(_ engine: LogEngine) throws -> Int {
        var count = 0
        while try write("k\(count)", value, .growing, to: engine) { count += 1 }
        return count
    }

    /// Another program takes all that is free.
    private func takeWhatIsFree() { disk.size = disk.usedBytes }

    @Test(arguments: [40, 300]) func overwritesAreNeverRefused(keys: Int) throws {
        let engine = try LogEngine.open(disk: disk, secret: 7)
        var draws = SeededGenerator(seed: 1)
        var newest: [String: String] = [:]
        for number in 0 ..< 1_500 {
            let key = "k\(draws.below(keys))"
            try #require(try write(key, "\(number)" + value, .growing, to: engine), "write \(number)")
            newest[key] = "\(number)" + value
        }
        engine.checkInvariants()
        disk.crash()
        let again = try LogEngine.open(disk: disk)
        #expect(again.openingReport.faults.isEmpty)
        #expect(newest.allSatisfy { again.text($0.key) == $0.value })
    }

    @Test func aBurstThatOutrunsCompactionIsToldToWait() throws {
        let engine = try LogEngine.open(disk: disk)
        while engine.hasRoom(for: 2_100, .growing) { try engine.apply(Batch([put("k", value)])) }
        #expect(engine.willHaveRoom(for: 2_100, .growing))
        #expect(engine.settle(on: disk).isEmpty)
        #expect(engine.hasRoom(for: Self.size / 2, .growing))
    }

    @Test(arguments: [false, true]) func aFullDiskTakesDeletesAndTheyFreeSpace(isFilledByAnother: Bool) throws {
        let engine = try LogEngine.open(disk: disk)
        let count = try fill(engine)
        #expect(count * value.count > Self.size * 3 / 4, "the reserve is a small part of the disk")
        if isFilledByAnother { takeWhatIsFree() }
        #expect(try write("k1", value + "ttl", .adjusting, to: engine))
        // Every other key, so that no segment dies whole.
        for number in stride(from: 0, to: count, by: 2) {
            try #require(try write("k\(number)", "tombstone", .freeing, to: engine), "delete \(number)")
        }
        for number in 0 ..< count / 4 { try #require(try write("new\(number)", value, .growing, to: engine)) }
        #expect(engine.statistics.faults == 0 && disk.content(of: "reserve") != nil)
    }

    @Test func aPutThatWouldTakeTheRoomForCompactionIsRefusedWhole() throws {
        let engine = try LogEngine.open(disk: disk)
        _ = try fill(engine)
        let large = String(repeating: "x", count: Self.size / 4)
        #expect(throws: StorageFailure.diskFull("what is left is needed for compaction")) {
            try engine.apply(Batch([remove("k0"), put("large", large)]))
        }
        #expect(engine.text("k0") == value && engine.writability == .writable)
    }

    @Test func aStoreThatIsOpenedOnAFullDiskUsesItsReserveFile() throws {
        let first = try LogEngine.open(disk: disk)
        for number in 0 ..< 200 { try #require(try write("k\(number % 10)", value, .growing, to: first)) }
        takeWhatIsFree()
        let engine = try LogEngine.open(disk: disk)
        #expect(engine.settle(on: disk).isEmpty)
        for number in 0 ..< 400 { try #require(try write("k\(number % 10)", value, .growing, to: engine)) }
    }

    @Test func roomThatAnotherProgramFreesIsNoticedAtTheNextTick() throws {
        let engine = try LogEngine.open(disk: disk)
        _ = try fill(engine)
        disk.size = 2 * Self.size
        engine.tidyUp()
        engine.settle(on: disk)
        #expect(engine.hasRoom(for: Self.size / 2, .growing))
    }

    /// As a release without a reserve leaves it.
    @Test func aDiskThatGarbageHasFilledToTheLastByteRecovers() throws {
        disk.size = nil
        var settings = LogEngine.Settings.still
        settings.segmentBytes = Self.size / 4
        let old = try LogEngine.open(disk: disk, settings: settings)
        try old.commit([put("cold", "1")], on: disk)
        for number in 0 ..< 500 { try old.commit([put("k\(number % 10)", "\(number)" + value)], on: disk) }
        takeWhatIsFree()
        let engine = try LogEngine.open(disk: disk)
        #expect(engine.settle(on: disk).last == .writableChanged(.writable))
        #expect(try write("new", value, .growing, to: engine))
        disk.crash()
        let again = try LogEngine.open(disk: disk)
        #expect(again.openingReport.faults.isEmpty)
        #expect(again.text("cold") == "1" && again.text("k9") == "499" + value && again.text("new") == value)
    }

    private func metadata(bytes: Int) -> MetadataChange {
        MetadataChange(name: "m", value: ByteBuffer(repeating: 1, count: bytes))
    }

    @Test(arguments: [false, true]) func onlySummariesReserveRoomToBeLoggedAgain(isSummary: Bool) throws {
        let (engine, change) = (try LogEngine.open(disk: disk), metadata(bytes: Self.size / 8))
        if isSummary {
            engine.beforeCheckpoint = { (record) throws(StorageFailure) in try record(change) }
        } else {
            try engine.apply(Batch(metadata: [change]))
        }
        engine.requestCheckpoint()
        engine.settle(on: disk)
        #expect(engine.hasRoom(for: Self.size / 3, .growing) == !isSummary)
    }

    /// No disk work ends during the burst, so nothing surveys the space.
    @Test func overwritesLeaveRoomToCheckpointMetadataThatHasJustGrown() throws {
        let engine = try LogEngine.open(disk: disk)
        try engine.apply(Batch(metadata: [metadata(bytes: Self.size / 8)]))
        while engine.hasRoom(for: 2_100, .freeing) { try engine.apply(Batch([put("k", value)])) }
        #expect(engine.settle(on: disk).isEmpty)
        #expect(engine.hasRoom(for: Self.size / 4, .freeing))
    }

    /// Metadata that shrinks frees its size in the reserve at once, in the log by compaction, and in the checkpoint by the next one.
    @Test func aCheckpointThatIsLargerThanItsStoreIsRoomThatComes() throws {
        let (engine, bytes) = (try LogEngine.open(disk: disk), Self.size / 10)
        try engine.apply(Batch(metadata: [metadata(bytes: bytes)]))
        engine.requestCheckpoint()
        engine.settle(on: disk)
        _ = try fill(engine)
        try engine.apply(Batch(metadata: [metadata(bytes: 1)]))
        #expect(engine.willHaveRoom(for: bytes * 5 / 2, .growing))
        engine.settle(on: disk)
        #expect(engine.hasRoom(for: bytes * 5 / 2, .growing))
    }

    @Test func aCheckpointWithoutRoomIsNoFault() throws {
        disk.size = nil
        let engine = try LogEngine.open(disk: disk)
        try engine.commit([put("k", value)], on: disk)
        disk.faults.capacity = disk.usedBytes
        engine.requestCheckpoint()
        #expect(engine.settle(on: disk).isEmpty)
        #expect(engine.statistics.faults == 0 && engine.statistics.checkpoints == 0)
        #expect(try disk.list() == ["0000000001.log"])
    }

    @Test func anEmptyStoreOnALargeDiskReservesLittle() throws {
        disk.size = 1 << 40
        let engine = try LogEngine.open(disk: disk)
        try engine.commit([put("k", "v")], on: disk)
        #expect((1 ... 1 << 20).contains(try #require(disk.content(of: "reserve")).count))
    }
}

// L10: segments in the files of earlier ones. Random crashes in them are among `CrashTests`.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct ReuseTests {
    private let disk = SimulatedDisk(seed: 1)
    private let secret: UInt64 = 0x5ec2_e75e_c2e7_5ec2
    private var settings = LogEngine.Settings.tiny

    private var spareFiles: [String] { get throws { try disk.list().filter { $0.hasSuffix(".spare") } } }

    /// Writes one key again and again.
    private func write(to engine: LogEngine, until isEnough: () throws -> Bool) throws {
        for number in 0 ..< 1_000 where try !isEnough() {
            try engine.commit([put("key", "\(number)" + String(repeating: "v", count: 100))], on: disk)
        }
        try #require(try isEnough())
    }

    /// One that has just begun a reused segment, in which `key` has then become "acknowledged".
    private func reusing() throws -> (engine: LogEngine, end: LogPosition) {
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        try write(to: engine) { engine.statistics.reusedSegments > 0 }
        try engine.commit([put("key", "acknowledged")], on: disk)
        return (engine, engine.queue.end)
    }

    /// The bytes of a record at that place: what a client could store as a value.
    private func forged(_ head: RecordHead, key: [UInt8], at place: LogPosition) -> [UInt8] {
        var record = [UInt8](repeating: 0, count: head.length)
        record.withUnsafeMutableBytes { raw in
            key.withUnsafeBytes { head.write(key: $0, to: raw, segment: place.segment, offset: place.offset) }
        }
        return record
    }

    private func forgedRemoval(at place: LogPosition) -> [UInt8] {
        let head = RecordHead(
            kind: .remove, flags: RecordHead.first | RecordHead.last, group: group(0), keyLength: 3, valueLength: 0)
        return forged(head, key: Array("key".utf8), at: place)
    }

    private func forgedMark(keyLength: Int, at place: LogPosition) -> [UInt8] {
        let head = RecordHead(
            kind: .mark, flags: RecordHead.first | RecordHead.last, keyLength: keyLength, valueLength: Int(place.offset)
        )
        return forged(head, key: Array(repeating: 7, count: keyLength), at: place)
    }

    @Test func underSteadyWritesNearlyAllSegmentsAreReusedAndFewFilesWait() throws {
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        try write(to: engine) { () throws in
            #expect(try spareFiles.count <= settings.spareSegments)
            return engine.queue.end.segment == 50
        }
        #expect(engine.statistics.reusedSegments >= 45)
        engine.checkInvariants()
    }

    @Test(arguments: [false, true]) mutating func noneIsWithoutASecretOrWhereThatIsSwitchedOff(hasSecret: Bool) throws {
        if hasSecret { settings.spareSegments = 0 }
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: hasSecret ? secret : nil)
        try write(to: engine) { () throws in
            #expect(try spareFiles.isEmpty)
            return engine.queue.end.segment == 20
        }
        #expect(engine.statistics.reusedSegments == 0)
    }

    @Test func whatTheFileHeldBeforeIsCutAndIsNoTornTail() throws {
        let (_, end) = try reusing()
        let file = LogFormat.file(of: end.segment)
        disk.crash()
        try #require(try disk.size(of: file) > end.offset + 1_000)
        let engine = try LogEngine.open(disk: disk, settings: settings)
        #expect(engine.text("key") == "acknowledged")
        #expect(engine.openingReport.faults.isEmpty && engine.openingReport.cutBytes == 0)
        #expect(try disk.size(of: file) == end.offset)
    }

    @Test(arguments: [0, 8, 16], [0, 100]) func aFormerValueDoesNotPassForRecords(markKey: Int, gap: UInt32) throws {
        let (_, end) = try reusing()
        let file = LogFormat.file(of: end.segment)
        var content = try #require(disk.content(of: file)) + repeatElement(1, count: Int(gap))
        var place: LogPosition { LogPosition(segment: end.segment, offset: UInt32(content.count)) }
        content += forgedRemoval(at: place)
        content += forgedMark(keyLength: markKey, at: place)
        disk.place(content, in: file)
        let engine = try LogEngine.open(disk: disk, settings: settings)
        #expect(engine.text("key") == "acknowledged")
        #expect(engine.openingReport.faults.isEmpty)
    }

    @Test func norWhereTheBeginningOfTheLastWriteHasNotArrivedAndItsEndHas() throws {
        let (engine, end) = try reusing()
        let file = LogFormat.file(of: end.segment)
        try engine.apply(Batch([put("other", String(repeating: "v", count: 100))]))
        _ = try #require(engine.nextWork()).perform(on: disk)
        var content = try #require(disk.content(of: file))
        let removal = forgedRemoval(at: end)
        content.replaceSubrange(Int(end.offset) ..< Int(end.offset) + removal.count, with: removal)
        disk.place(content, in: file)
        let again = try LogEngine.open(disk: disk, settings: settings)
        #expect(again.text("key") == "acknowledged" && again.text("other") == nil)
        #expect(again.openingReport.faults.isEmpty)
        #expect(again.openingReport.cutBytes == content.count - Int(end.offset))
    }

    @Test("INV 26: rot before the last write of a reused segment is never taken for its end")
    func rotAnywhere() throws {
        let (engine, end) = try reusing()
        try engine.commit([put("last", "write")], on: disk)
        disk.crash()
        let files = try disk.list().map { ($0, try #require(disk.content(of: $0))) }
        for offset in 0 ..< Int(end.offset) {
            let rotten = SimulatedDisk(seed: UInt64(offset))
            for (name, content) in files { rotten.place(content, in: name) }
            rotten.rot(LogFormat.file(of: end.segment), at: offset)
            let again = try LogEngine.open(disk: rotten, settings: settings)
            #expect(again.text("last") == "write", "at \(offset)")
            #expect(again.text("key") == "acknowledged" || !again.openingReport.faults.isEmpty, "at \(offset)")
        }
    }

    enum Reason: CaseIterable { case idle, diskFull, opening }

    @Test(arguments: Reason.allCases) func spareFilesGo(_ reason: Reason) throws {
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        try write(to: engine) { try !spareFiles.isEmpty }
        switch reason {
        case .idle: for _ in 0 ... settings.compactionIdleTicks { engine.tidyUp() }
        case .diskFull:
            disk.faults.capacity = 0
            try engine.apply(Batch([put("key", "short")]))
        case .opening: _ = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        }
        engine.settle(on: disk)
        #expect(try spareFiles.isEmpty)
    }

    @Test func aSpareFileThatSomebodyHasRemovedIsNotMissed() throws {
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        try write(to: engine) { try !spareFiles.isEmpty }
        for file in try spareFiles { try disk.remove(file) }
        try write(to: engine) { engine.statistics.reusedSegments > 0 }
        let last = engine.text("key")
        disk.crash()
        #expect(try LogEngine.open(disk: disk, settings: settings).text("key") == last)
    }

    @Test func aFileThatCannotBeRenamedDoesNotKeepOthersFromGoing() throws {
        let engine = try LogEngine.open(disk: disk, settings: settings, secret: secret)
        try write(to: engine) { engine.queue.end.segment == 2 }
        try disk.remove(LogFormat.file(of: 1))
        try write(to: engine) { engine.queue.end.segment == 30 }
        #expect(engine.statistics.faults == 1)
        #expect(try disk.list().count < 10)
    }
}

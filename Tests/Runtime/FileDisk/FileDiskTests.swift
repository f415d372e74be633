import CoteriePrimitives
import CoterieStorage
import Foundation
import NIOCore
import Synchronization
import Testing

@testable import CoterieFileDisk

/// A directory that goes with its owner.
final class TemporaryDirectory {
    let path = NSTemporaryDirectory() + "coterie-filedisk-\(UUID().uuidString)"
    deinit { try? FileManager.default.removeItem(atPath: path) }
}

private func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }

@Suite struct FileDiskTests {
    private let directory = TemporaryDirectory()

    @Test func filesAreAppendedReadCutRenamedAndRemoved() throws {
        let disk = try FileDisk(directory: directory.path)
        #expect(try disk.list().isEmpty, "the lock is not a file of ours")
        try disk.append(bytes("hello "), to: "a")
        try disk.append(bytes("world"), to: "a")
        try disk.fsync("a")
        #expect(try disk.size(of: "a") == 11)
        #expect(try disk.read("a", at: 6, count: 5) == bytes("world"))
        #expect(try disk.read("a", at: 6, count: 100) == bytes("world"))
        #expect(try disk.read("a", at: 11, count: 1).readableBytes == 0)
        try disk.truncate("a", to: 5)
        try disk.append(bytes("!"), to: "a")
        #expect(try disk.read("a", at: 0, count: 100) == bytes("hello!"))
        try disk.append(bytes("old"), to: "b")
        try disk.rename("a", to: "b")
        #expect(try disk.list() == ["b"])
        #expect(try disk.read("b", at: 0, count: 100) == bytes("hello!"))
        try disk.append(bytes("?"), to: "b")
        #expect(try disk.read("b", at: 0, count: 100) == bytes("hello!?"))
        try disk.remove("b")
        try disk.remove("b")
        #expect(try disk.list().isEmpty)
    }

    @Test func aRewoundFileIsWrittenOverAndKeepsItsRoomUnderANewName() throws {
        func onDisk() throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: directory.path + "/b"))) }
        let disk = try FileDisk(directory: directory.path)
        try disk.append(ByteBuffer(repeating: 1, count: 10_000), to: "a")
        try disk.rewind("a")
        try disk.append(bytes("new"), to: "a")
        try disk.fsync("a")
        try disk.rename("a", to: "b")
        try disk.append(bytes("er"), to: "b")
        #expect(try disk.read("b", at: 0, count: 100) == bytes("newer"))
        #expect(try onDisk() == Array("newer".utf8) + repeatElement(0, count: 4_091) + repeatElement(1, count: 5_904))
        try disk.append(ByteBuffer(repeating: 2, count: 11_000), to: "b")
        try disk.truncate("b", to: 11_005)
        #expect(try onDisk() == Array("newer".utf8) + repeatElement(2, count: 11_000))
    }

    @Test func aBackupsLinkIsNotWrittenOver() throws {
        let disk = try FileDisk(directory: directory.path)
        try disk.append(bytes("precious"), to: "a")
        try FileManager.default.linkItem(atPath: directory.path + "/a", toPath: directory.path + "/backup")
        for file in ["a", "missing"] {
            try disk.rewind(file)
            try disk.append(bytes("new"), to: file)
            #expect(try disk.read(file, at: 0, count: 100) == bytes("new"))
        }
        #expect(try disk.read("backup", at: 0, count: 100) == bytes("precious"))
    }

    @Test("A file that is fsynced after each append has room ahead, which nobody sees")
    func aLogGrowsAheadOfItsEnd() throws {
        func lengthOnDisk(_ file: String) throws -> Int {
            let attributes = try FileManager.default.attributesOfItem(atPath: directory.path + "/" + file)
            return try #require(attributes[.size] as? Int)
        }
        var disk: FileDisk? = try FileDisk(directory: directory.path)
        for file in ["a", "b", "c"] {
            try disk?.append(bytes("onetwo"), to: file)
            #expect(try lengthOnDisk(file) == 6, "it may never be fsynced again")
            try disk?.fsync(file)
            try disk?.append(bytes("three"), to: file)
            #expect(try lengthOnDisk(file) > 100_000)
            try disk?.append(bytes("!"), to: file)
            #expect(try disk?.size(of: file) == 12)
            #expect(try disk?.read(file, at: 6, count: 100) == bytes("three!"))
            #expect(try disk?.read(file, at: 12, count: 100).readableBytes == 0)
        }
        try disk?.truncate("a", to: 12)
        #expect(try lengthOnDisk("a") == 12)
        try disk?.rename("b", to: "d")
        #expect(try lengthOnDisk("d") == 12)
        try disk?.append(bytes("?"), to: "d")
        #expect(try disk?.read("d", at: 0, count: 100) == bytes("onetwothree!?"))
        disk = nil
        #expect(try lengthOnDisk("c") == 12)
    }

    @Test func eachBlockButTheFirstIsBegunWhole() throws {
        let disk = try FileDisk(directory: directory.path)
        var all = ByteBuffer()
        // Appends that end at a block's end, that cross it, and one that is too large and leaves its last block begun.
        let appends = [(65_535, 65_535), (1, 65_536), (1, 131_072), (65_536, 196_608), (70_000, 201_073), (9, 201_082)]
        for (number, (count, length)) in appends.enumerated() {
            let part = ByteBuffer(repeating: UInt8(number + 1), count: count)
            try disk.append(part, to: "a")
            all.writeImmutableBuffer(part)
            #expect(try FileManager.default.attributesOfItem(atPath: directory.path + "/a")[.size] as? Int == length)
            #expect(try disk.read("a", at: 0, count: 1 << 20) == all)
        }
    }

    @Test(
        "Large appends grow nothing ahead, nor do small files that are seldom fsynced",
        arguments: [(1 << 20, 1), (100, 5)])
    func whatGainsNothingGrowsNothingAhead(size: Int, appends: Int) throws {
        let disk = try FileDisk(directory: directory.path)
        for count in 1 ... 3 {
            for _ in 0 ..< appends { try disk.append(ByteBuffer(repeating: 1, count: size), to: "a") }
            try disk.fsync("a")
            let attributes = try FileManager.default.attributesOfItem(atPath: directory.path + "/a")
            #expect(attributes[.size] as? Int == count * appends * size)
        }
    }

    @Test("What a crash leaves of a log ends in zeros: no fault, and nothing of it was lost")
    func aStoreOpensWithTheRoomAheadOfItsLog() throws {
        let group = Group(partition: PartitionIndex(1), n: 3)
        let disk = try FileDisk(directory: directory.path)
        let engine = try LogEngine.open(disk: disk)
        for number in 0 ..< 10 {
            try engine.apply(Batch([Change(group: group, key: bytes("k\(number)"), action: .put(bytes("v")))]))
            _ = engine.barrier(.durable)
            var events: [StorageEvent] = []
            while let work = engine.nextWork() { engine.complete(work.perform(on: disk), into: &events) }
        }
        let copy = TemporaryDirectory()
        try FileManager.default.copyItem(atPath: directory.path, toPath: copy.path)
        let file = copy.path + "/0000000001.log"
        let size = try #require(try FileManager.default.attributesOfItem(atPath: file)[.size] as? Int)
        #expect(size > 100_000)
        let again = try LogEngine.open(disk: try FileDisk(directory: copy.path))
        #expect(again.count(in: group) == 10)
        #expect(again.openingReport.faults.isEmpty && again.openingReport.cutBytes == 0)
    }

    @Test func whatIsNotThereIsSaidByName() throws {
        let disk = try FileDisk(directory: directory.path)
        for call in [
            { _ = try disk.size(of: "x") }, { _ = try disk.read("x", at: 0, count: 1) }, { try disk.fsync("x") },
            { try disk.truncate("x", to: 0) }, { try disk.rename("x", to: "y") },
        ] {
            do {
                try call()
                Issue.record("no error")
            } catch DiskError.notFound(let text) {
                #expect(text.contains("/x"))
            }
        }
        #expect(disk.readNow("x", at: 0, count: 1) == nil)
    }

    @Test func aReadThatDoesNotBlockGivesAllBytesOrNothing() throws {
        let disk = try FileDisk(directory: directory.path)
        try disk.append(bytes("0123456789"), to: "a")
        // Whether it is answered is the system's matter; an answer is right.
        if let read = disk.readNow("a", at: 2, count: 3) { #expect(read == bytes("234")) }
        #expect(disk.readNow("a", at: 8, count: 3) == nil, "the file ends before")
    }

    /// The system is told to forget what it has of a block before it reads it anew.
    @Test func cachingLosesNothingThatWasNotFsyncedAndTakesAnyPlace() throws {
        let (disk, block) = (try FileDisk(directory: directory.path), 2 << 20)
        var content = ByteBuffer()
        for number in 0 ..< block / 4 + 9 { content.writeInteger(UInt64(number)) }
        try disk.append(content, to: "sealed")
        try disk.truncate("sealed", to: UInt64(content.readableBytes))
        try disk.append(content, to: "active")
        for file in ["sealed", "active", "none"] {
            for offset in [0, 7, block, 2 * block, 9 * block] {
                for count in [0, 100, block, 2 * block] { disk.cache(file, at: UInt64(offset), count: count) }
            }
        }
        #expect(try disk.list() == ["active", "sealed"])
        for file in ["sealed", "active"] { #expect(try disk.read(file, at: 0, count: 4 * block) == content) }
    }

    @Test func aSecondProcessIsRefusedAndTheFirstIsNamed() throws {
        var disk: FileDisk? = try FileDisk(directory: directory.path)
        do {
            _ = try FileDisk(directory: directory.path)
            Issue.record("opened twice")
        } catch {
            guard case .locked(let text) = error else {
                Issue.record("\(error)")
                return
            }
            #expect(text.contains(directory.path) && text.contains("process \(getpid())"), "\(text)")
        }
        #expect(try disk?.list() == [])
        disk = nil
        disk = try FileDisk(directory: directory.path)
        #expect(try disk?.list() == [])
    }

    @Test func aDirectoryThatCannotBeIsNamed() throws {
        let file = directory.path + "-file"
        #expect(FileManager.default.createFile(atPath: file, contents: Data()))
        defer { try? FileManager.default.removeItem(atPath: file) }
        for path in [file, file + "/below", directory.path + "/no/parent"] {
            do {
                _ = try FileDisk(directory: path)
                Issue.record("opened \(path)")
            } catch {
                #expect("\(error)".contains(path), "\(error)")
            }
        }
    }

    @Test func aFullDeviceIsFull() throws {
        guard FileManager.default.fileExists(atPath: "/dev/full") else { return }
        let disk = try FileDisk(directory: directory.path)
        try FileManager.default.createSymbolicLink(atPath: directory.path + "/a", withDestinationPath: "/dev/full")
        do {
            try disk.append(bytes("x"), to: "a")
            Issue.record("written")
        } catch {
            guard case .full(let text) = error else {
                Issue.record("\(error)")
                return
            }
            #expect(text.contains(directory.path + "/a"))
        }
    }

    @Test func moreFilesThanDescriptorsAreFine() throws {
        let disk = try FileDisk(directory: directory.path, maxDescriptors: 3)
        for round in 0 ..< 3 {
            for number in 0 ..< 12 {
                try disk.append(bytes("\(round)"), to: "f\(number)")
                try disk.fsync("f\(number)")
            }
        }
        for number in 0 ..< 12 { #expect(try disk.read("f\(number)", at: 0, count: 9) == bytes("012")) }
        #if os(Linux)
            let open = try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").compactMap {
                try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\($0)")
            }
            #expect(open.filter { $0.hasPrefix(directory.path + "/f") }.count == 3)
        #endif
    }

    @Test func threadsReadWhileOneAppendsAndFilesComeAndGo() throws {
        let disk = try FileDisk(directory: directory.path, maxDescriptors: 2)
        let chunk = bytes(String(repeating: "0123456789", count: 10))
        try disk.append(chunk, to: "a")
        let wrong = Mutex<[String]>([])
        let isDone = Atomic<Bool>(false)
        let readers = DispatchGroup()
        for reader in 0 ..< 3 {
            DispatchQueue.global().async(group: readers) {
                var offset = UInt64(reader)
                while !isDone.load(ordering: .relaxed) {
                    do {
                        let size = try disk.size(of: "a")
                        offset = (offset &+ 37) % (size - 10)
                        let read =
                            try disk.readNow("a", at: offset, count: 10) ?? disk.read("a", at: offset, count: 10)
                        let expected = (0 ..< 10).map { String((Int(offset) + $0) % 10) }.joined()
                        if String(buffer: read) != expected { wrong.withLock { $0.append("\(offset): \(read)") } }
                    } catch {
                        wrong.withLock { $0.append("\(error)") }
                    }
                }
            }
        }
        for round in 0 ..< 300 {
            try disk.append(chunk, to: "a")
            try disk.append(chunk, to: "other\(round % 4)")
            if round % 7 == 0 { try disk.rename("other\(round % 4)", to: "renamed") }
            if round % 11 == 0 { try disk.remove("renamed") }
        }
        isDone.store(true, ordering: .relaxed)
        readers.wait()
        #expect(wrong.withLock { $0 }.isEmpty)
        #expect(try disk.size(of: "a") == 30_100)
    }

    @Test func aStoreIsThereInTheNextProcessLife() throws {
        let group = Group(partition: PartitionIndex(1), n: 3)
        for life in 0 ..< 4 {
            let disk = try FileDisk(directory: directory.path)
            let engine = try LogEngine.open(disk: disk, settings: CrashBatches.settings)
            #expect(engine.count(in: group) == life)
            #expect(engine.openingReport.faults.isEmpty && engine.openingReport.cutBytes == 0)
            let change = Change(group: group, key: bytes("k\(life)"), action: .put(bytes("v")))
            try engine.apply(Batch([change]))
            _ = engine.barrier(.durable)
            var events: [StorageEvent] = []
            while let work = engine.nextWork() { engine.complete(work.perform(on: disk), into: &events) }
        }
    }
}

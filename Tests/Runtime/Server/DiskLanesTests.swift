// What is appended on the event loop, and what goes to a thread.

import CoteriePrimitives
import CoterieStorage
import Foundation
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import CoterieServer

@Suite struct DiskLanesTests {
    /// Counts bytes; waits where a test says so.
    private final class Disk: CoterieStorage.Disk {
        let appended = Mutex(0)
        let reads = Mutex<[Range<UInt64>]>([])
        let appendTakes: TimeInterval
        /// An fsync ends when somebody signals.
        let mayEnd = DispatchSemaphore(value: 0)

        /// What is read without waiting.
        let cached: ByteBuffer?

        init(appendTakes: TimeInterval = 0, cached: ByteBuffer? = nil) {
            self.appendTakes = appendTakes
            self.cached = cached
        }

        func list() throws(DiskError) -> [String] { [] }
        func size(of file: String) throws(DiskError) -> UInt64 { 0 }
        func append(_ bytes: ByteBuffer, to file: String) throws(DiskError) {
            appended.withLock { $0 += bytes.readableBytes }
            if appendTakes > 0 { Thread.sleep(forTimeInterval: appendTakes) }
        }
        func fsync(_ file: String) throws(DiskError) { mayEnd.wait() }
        func read(_ file: String, at offset: UInt64, count: Int) throws(DiskError) -> ByteBuffer {
            reads.withLock { $0.append(offset ..< offset + UInt64(count)) }
            return ByteBuffer(string: "disk")
        }
        func readNow(_ file: String, at offset: UInt64, count: Int) -> ByteBuffer? { cached }
        func truncate(_ file: String, to size: UInt64) throws(DiskError) {}
        func rewind(_ file: String) {}
        func rename(_ file: String, to target: String) throws(DiskError) {}
        func remove(_ file: String) throws(DiskError) {}
    }

    private static func append(_ bytes: Int, _ id: UInt64 = 1) -> DiskWork {
        DiskWork(id: id, lane: .write, steps: [.append(ByteBuffer(repeating: 1, count: bytes), file: "1.log")])
    }

    /// The lanes, on an event loop of their own.
    private func onEventLoop(
        _ disk: Disk, memory: FreeMemory = FreeMemory(),
        _ body: @escaping @Sendable (DiskLanes, any EventLoop) async throws -> Void
    )
        async throws
    {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let lanes = DiskLanes(disk: disk, eventLoop: group.next(), readers: 1, readAroundBytes: 1_000, memory: memory)
        try await body(lanes, group.next())
        await lanes.stop()
        try await group.shutdownGracefully()
    }

    @Test func aShortAppendIsDoneAtOnce() async throws {
        let disk = Disk()
        try await onEventLoop(disk) { lanes, loop in
            let done = try await loop.submit { lanes.performNow(Self.append(100, 7)) }.get()
            #expect(done == DiskCompletion(id: 7, outcome: .done([])))
        }
        #expect(disk.appended.withLock { $0 } == 100)
    }

    @Test func whatMayBlockIsLeftToTheThreads() async throws {
        let disk = Disk()
        try await onEventLoop(disk) { lanes, loop in
            let bytes = ByteBuffer(string: "x")
            let works = [
                Self.append(DiskWork.shortAppendBytes + 1),
                DiskWork(id: 1, lane: .write, steps: [.append(bytes, file: "1.log"), .fsync(file: "1.log")]),
                DiskWork(id: 1, lane: .background, steps: [.append(bytes, file: "new")]),
                DiskWork(id: 1, lane: .write, steps: [.truncate(file: "1.log", to: 0)]),
                DiskWork(id: 1, lane: .read, steps: [.read(file: "1.log", offset: 0, count: 1)]),
            ]
            for work in works {
                let done = try await loop.submit { lanes.performNow(work) }.get()
                #expect(done == nil, "\(work)")
            }
        }
        #expect(disk.appended.withLock { $0 } == 0)
    }

    /// A write waits for an fsync of its file: it does so on its thread.
    @Test func nothingIsAppendedBesideAnFsync() async throws {
        let disk = Disk()
        try await onEventLoop(disk) { lanes, loop in
            let ended = loop.makePromise(of: Void.self)
            let during = try await loop.submit {
                lanes.perform(DiskWork(id: 1, lane: .background, steps: [.fsync(file: "new")])) { _ in ended.succeed() }
                return lanes.performNow(Self.append(1))
            }.get()
            #expect(during == nil)
            disk.mayEnd.signal()
            try await ended.futureResult.get()
            let after = try await loop.submit { lanes.performNow(Self.append(1)) }.get()
            #expect(after != nil)
        }
    }

    @Test(arguments: [false, true]) func aRecordThatHasComeMeanwhileIsNotWaitedFor(hasCome: Bool) async throws {
        try await onEventLoop(Disk(cached: hasCome ? ByteBuffer(string: "memory") : nil)) { lanes, loop in
            let work = DiskWork(id: 7, lane: .read, steps: [.read(file: "1.log", offset: 0, count: 1)])
            let promise = loop.makePromise(of: DiskCompletion.self)
            loop.execute { lanes.perform(work) { promise.succeed($0) } }
            let done = try await promise.futureResult.get()
            #expect(done == DiskCompletion(id: 7, outcome: .done([ByteBuffer(string: hasCome ? "memory" : "disk")])))
        }
    }

    @Test(arguments: [(free: 7, blocks: [2_000 ..< 3_000]), (free: 0, blocks: [Range<UInt64>]())])
    func manyReadsFromTheDiskBringTheirBlockIntoFreeMemory(free: Int, blocks: [Range<UInt64>]) async throws {
        let disk = Disk(cached: ByteBuffer(string: "memory"))
        let memory = FreeMemory { $0 == "/proc/meminfo" ? "MemTotal: 8 kB\nMemFree: \(free) kB" : nil }
        try await onEventLoop(disk, memory: memory) { lanes, loop in
            let work = DiskWork(id: 1, lane: .read, steps: [.read(file: "1.log", offset: 2_345, count: 1)])
            let ended = loop.makePromise(of: Void.self)
            loop.execute {
                for _ in 0 ..< 2 * ReadAround.toleratedMisses { lanes.perform(work) { _ in } }
                lanes.perform(DiskWork(id: 2, lane: .background, steps: [])) { _ in ended.succeed() }
            }
            try await ended.futureResult.get()
        }
        #expect(disk.reads.withLock { $0 } == blocks)
    }

    @Test func whatIsReadInTheBackgroundKeepsNoAppendFromTheEventLoop() async throws {
        try await onEventLoop(Disk()) { lanes, loop in
            let work = DiskWork(id: 1, lane: .background, steps: [.read(file: "1.log", offset: 0, count: 1)])
            let during = try await loop.submit {
                lanes.perform(work) { _ in }
                return lanes.performNow(Self.append(1))
            }.get()
            #expect(during != nil)
        }
    }

    /// Not where it has waited for one once.
    @Test(arguments: [false, true]) func besideTheLogsOwnFsyncItIsAppended(isSlow: Bool) async throws {
        let disk = Disk(appendTakes: isSlow ? Double(DiskLanes.usualAppend.nanoseconds) * 2 / 1e9 : 0)
        try await onEventLoop(disk) { lanes, loop in
            let ended = loop.makePromise(of: Void.self)
            let during = try await loop.submit {
                lanes.perform(DiskWork(id: 1, lane: .sync, steps: [.fsync(file: "1.log")])) { _ in ended.succeed() }
                return [lanes.performNow(Self.append(1)) != nil, lanes.performNow(Self.append(1)) != nil]
            }.get()
            #expect(during == [true, !isSlow])
            disk.mayEnd.signal()
            try await ended.futureResult.get()
        }
    }

    @Test func afterASlowAppendTheDiskIsNotTrustedForAWhile() async throws {
        let disk = Disk(appendTakes: Double(DiskLanes.usualAppend.nanoseconds) * 2 / 1e9)
        try await onEventLoop(disk) { lanes, loop in
            let both = try await loop.submit {
                [lanes.performNow(Self.append(1)) != nil, lanes.performNow(Self.append(1)) != nil]
            }.get()
            #expect(both == [true, false])
        }
    }
}

// Where an engine's disk work is done: work that may block on threads, one a lane, so that the work of a lane stays in order,
// and a few for the reads that requests wait for. A short append is done on the event loop.
//
// An append without an fsync is a copy into the system's memory: it takes a few microseconds, and to wake a thread for it and be
// woken by it takes ten times as many. So Redis writes its append-only file. But a system that has too much to write to its disk makes
// every writer wait, and some file systems let one wait for an fsync of the same file: then the work goes to its thread.
// One that took long because other threads had the processors has not waited for the disk: to wake yet another would make it worse.
//
// A read that did not find its record in the system's memory has had the system fetch it (`RWF_NOWAIT` begins the read). From a fast
// disk it is there when the tick is over, three times of four: so it is looked for once more before a thread is woken to wait for it.

import CCoterieSystem
import CoterieHTTP
import CoteriePrimitives
import CoterieStorage
import NIOCore
import NIOPosix

/// Performs an engine's disk work and gives it back on the event loop, where all but `stop` is called.
final class DiskLanes: @unchecked Sendable {
    /// What takes longer than this, and waited for something else than a processor, has waited for the disk.
    static let usualAppend = TimeSpan.milliseconds(2)
    /// For so long after that nothing is appended on the event loop.
    static let distrust = TimeSpan.seconds(1)

    private let disk: any Disk
    private let eventLoop: any EventLoop
    private let write = NIOThreadPool(numberOfThreads: 1)
    private let sync = NIOThreadPool(numberOfThreads: 1)
    private let read: NIOThreadPool
    private let background = NIOThreadPool(numberOfThreads: 1)
    /// How many pieces of work that change files are on threads.
    private var writing = 0
    private var isSyncing = false
    /// An append has once waited while an fsync was under way.
    private var waitsForSyncs = false
    private var trustsDiskFrom = NIODeadline.distantPast
    private var pace = CheckpointPace()
    private var readAround: ReadAround
    private let memory: FreeMemory
    /// Of work with an fsync, and so with the append before it where there is one.
    private(set) var fsyncs = DurationHistogram()

    init(
        disk: any Disk, eventLoop: any EventLoop, readers: Int, readAroundBytes: Int, memory: FreeMemory = FreeMemory()
    ) {
        self.disk = disk
        self.eventLoop = eventLoop
        self.memory = memory
        readAround = ReadAround(blockBytes: readAroundBytes)
        read = NIOThreadPool(numberOfThreads: readers)
        for pool in [write, sync, read, background] { pool.start() }
        // Writes wait for these, and each time they need a processor for microseconds.
        for pool in [write, sync] { pool.submit { if $0 == .active { coterie_thread_takes_short_turns() } } }
    }

    func freeBytes() -> Int? { disk.freeBytes() }

    /// Performs what surely does not block; nil, and nothing done, where it might.
    func performNow(_ work: DiskWork) -> DiskCompletion? {
        guard writing == 0, !(isSyncing && waitsForSyncs), work.isShortAppend else { return nil }
        let began = NIODeadline.now()
        guard began >= trustsDiskFrom else { return nil }
        pace.note(work, at: began)
        let waits = coterie_thread_waits()
        let completion = work.perform(on: disk)
        let ended = NIODeadline.now()
        if ended - began > .nanoseconds(Self.usualAppend.nanoseconds), waits < 0 || coterie_thread_waits() != waits {
            trustsDiskFrom = ended + .nanoseconds(Self.distrust.nanoseconds)
            if isSyncing { waitsForSyncs = true }
        }
        return completion
    }

    /// Calls back on the event loop, later.
    func perform(_ work: DiskWork, _ done: @escaping @Sendable (DiskCompletion) -> Void) {
        guard work.lane == .read, work.steps.count == 1, case .read(let file, let offset, let count) = work.steps[0]
        else { return performOnThread(work, done) }
        if let start = readAround.missed(offset, at: eventLoop.now) { readBlock(of: file, at: start) }
        eventLoop.execute { [self] in
            guard let bytes = disk.readNow(file, at: offset, count: count) else {
                return performOnThread(work, done)
            }
            done(DiskCompletion(id: work.id, outcome: .done([bytes])))
        }
    }

    /// For the system's cache alone.
    private func readBlock(of file: String, at offset: UInt64) {
        let count = readAround.blockBytes
        background.submit { [self] state in
            guard state == .active else { return }
            let hasMemory = memory.isAmple
            if hasMemory { disk.cache(file, at: offset, count: count) }
            eventLoop.execute { self.readAround.end(hadMemory: hasMemory) }
        }
    }

    private func performOnThread(_ work: DiskWork, _ done: @escaping @Sendable (DiskCompletion) -> Void) {
        let (disk, eventLoop, lane) = (disk, eventLoop, work.lane)
        let writes = !work.onlyReads && !(lane == .background && work.steps.isEmpty)
        if writes { count(lane, 1) }
        let began = eventLoop.now
        pace.note(work, at: began)
        pool(of: work.lane).submit { state in
            guard state == .active else { return }
            let started = NIODeadline.now()
            let completion = work.perform(on: disk)
            let duration = TimeSpan(nanoseconds: (NIODeadline.now() - started).nanoseconds)
            eventLoop.execute {
                if work.syncs { self.fsyncs.record(duration) }
                if writes { self.count(lane, -1) }
                guard lane == .background, writes, let pause = self.pace.pause(afterPieceFrom: began, to: eventLoop.now)
                else {
                    return done(completion)
                }
                eventLoop.scheduleTask(in: pause) { done(completion) }
            }
        }
    }

    private func count(_ lane: DiskWork.Lane, _ change: Int) {
        switch lane {
        case .write, .background: writing += change
        case .sync: isSyncing = change > 0
        case .read: break
        }
    }

    func pool(of lane: DiskWork.Lane) -> NIOThreadPool {
        switch lane {
        case .write: write
        case .sync: sync
        case .read: read
        case .background: background
        }
    }

    /// What has not begun is not done any more.
    func stop() async {
        for pool in [read, background, sync, write] { try? await pool.shutdownGracefully() }
    }
}

extension DiskWork {
    /// Of more bytes than this an append takes longer than a thread takes to wake.
    static let shortAppendBytes = 64 << 10

    var syncs: Bool { steps.contains { if case .fsync = $0 { true } else { false } } }

    /// Whether it reads, and does nothing else.
    var onlyReads: Bool { !steps.isEmpty && steps.allSatisfy { if case .read = $0 { true } else { false } } }

    /// Whether it does nothing but append a few bytes to the log.
    var isShortAppend: Bool {
        lane == .write && appendedBytes <= Self.shortAppendBytes
            && steps.allSatisfy { if case .append = $0 { true } else { false } }
    }

    var appendedBytes: Int {
        var count = 0
        for case .append(let bytes, _) in steps { count += bytes.readableBytes }
        return count
    }
}

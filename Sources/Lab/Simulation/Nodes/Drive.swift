// A node's disk in virtual time. Each lane's work runs one after the other, takes as long as the plan and its faults say, and is performed
// on the simulated disk when that time is over. What is under way when a process ends is done in part.
//
// What must hold for a disk of a size: **a node refuses no write for lack of room while its disk works and is mostly garbage or free.**

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieStorage
import NIOCore

/// The disk of one machine, and the work on its way to it.
final class Drive {
    private struct Lane {
        var width = 1
        var waiting: [DiskWork] = []
        var running: [(serial: UInt64, work: DiskWork)] = []
    }

    var disk: SimulatedDisk
    /// Work takes so many times as long.
    var slowness: Int64 = 1
    /// Where bits have flipped since the store was opened.
    var rotten: [(file: String, offset: Int)] = []
    /// The process has stopped gracefully, so all that it has acknowledged lies below a mark.
    var isMarked = false

    private unowned(unsafe) let world: World
    private let process: Int
    private var lanes: [Lane]
    private var serial: UInt64 = 0
    /// When work last failed for another reason than lack of room.
    private var failedAt: Int64?
    private var enlargedAt: Int64?

    /// No piece of work takes longer, however slow the disk: it ends within the time that a run gives to healing.
    private static let longestWork: Int64 = 20_000_000_000

    init(of process: Int, in world: World) {
        (self.world, self.process, disk) = (world, process, Self.newDisk(in: world))
        lanes = [Lane(), Lane(width: world.plan.disk.readers), Lane(), Lane()]
    }

    private static func newDisk(in world: World) -> SimulatedDisk {
        let (plan, isHealed) = (world.plan.disk, world.stage >= .healing)
        let disk = SimulatedDisk(
            seed: world.draws.disk.next(), size: plan.size.map { isHealed ? 16 * $0 : $0 },
            tellsFreeSpace: plan.tellsFreeSpace)
        disk.faults.blockingReads = isHealed ? 0 : plan.blockingReads
        return disk
    }

    /// Another disk in the place of the old one, empty.
    func replace() { disk = Self.newDisk(in: world) }

    /// The faults end, and the operator makes the disk larger. That a full node recovers is part of every run's liveness.
    func heal() {
        (disk.faults, disk.size, enlargedAt) = (SimulatedDisk.Faults(), world.plan.disk.size.map { 16 * $0 }, world.now)
    }

    /// The checkers read the store without meeting its faults.
    func withoutFaults<Result>(_ read: () -> Result) -> Result {
        let faults = exchange(&disk.faults, with: SimulatedDisk.Faults())
        defer { disk.faults = faults }
        return read()
    }

    // MARK: Work

    func submit(_ work: DiskWork) {
        let lane = work.lane.index
        guard lanes[lane].running.count < lanes[lane].width else { return lanes[lane].waiting.append(work) }
        serial += 1
        world.schedule(.disk, process, detail: serial << 2 | UInt64(lane), at: world.now + duration(of: work))
        lanes[lane].running.append((serial, work))
    }

    private func duration(of work: DiskWork) -> Int64 {
        let plan = world.plan.disk
        var time = plan.access.draw(&world.draws.disk)
        for step in work.steps {
            switch step {
            case .append(let bytes, _): time += Int64(bytes.readableBytes) * 1_000_000_000 / plan.bytesPerSecond
            case .read(_, _, let count): time += Int64(count) * 1_000_000_000 / plan.bytesPerSecond
            case .rewind, .measureSpace: break
            case .fsync, .truncate, .rename, .remove: time += plan.fsync.draw(&world.draws.disk)
            }
        }
        return min(time * slowness, Self.longestWork)
    }

    /// Performs the work of an event; nil if its process has ended since.
    func complete(_ detail: UInt64) -> DiskCompletion? {
        let lane = Int(detail & 3)
        guard let place = lanes[lane].running.firstIndex(where: { $0.serial == detail >> 2 }) else { return nil }
        let work = lanes[lane].running.remove(at: place).work
        let completion = world.saboteur.broken(work).perform(on: disk)
        world.statistics.diskWork += 1
        world.mix(UInt64(process) << 56 ^ UInt64(lane) << 48 ^ work.id)
        if case .failed(let error) = completion.outcome {
            world.statistics.diskFailures += 1
            if case .io = error { failedAt = world.now }
            world.note("disk", at: process, "work \(work.id) failed: \(error)")
        } else {
            world.note("disk", at: process, "work \(work.id) of lane \(work.lane): \(work.steps.count) steps")
        }
        if !lanes[lane].waiting.isEmpty { submit(lanes[lane].waiting.removeFirst()) }
        return completion
    }

    /// The process ends: of the work under way a part is done, what waits is not.
    func interrupt() {
        for lane in lanes.indices {
            for running in lanes[lane].running where lane != DiskWork.Lane.read.index {
                performPart(of: world.saboteur.broken(running.work))
            }
            (lanes[lane].running, lanes[lane].waiting) = ([], [])
        }
    }

    private func performPart(of work: DiskWork) {
        let count = world.draws.disk.below(work.steps.count + 1)
        var steps = Array(work.steps.prefix(count))
        if count < work.steps.count, case .append(let bytes, let file) = work.steps[count] {
            let length = world.draws.disk.below(bytes.readableBytes + 1)
            if let part = bytes.getSlice(at: bytes.readerIndex, length: length), length > 0 {
                steps.append(.append(part, file: file))
            }
        }
        _ = DiskWork(id: work.id, lane: work.lane, steps: steps).perform(on: disk)
    }

    /// The node has said that it refuses writes.
    func checkRefusal(_ failure: StorageFailure, liveBytes live: Int) {
        guard case .diskFull = failure, let first = world.plan.disk.size, let current = disk.size else { return }
        func isRecent(_ time: Int64?) -> Bool { time.map { world.now - $0 < TimeSpan.seconds(2).nanoseconds } ?? false }
        // A node learns that its disk has grown when it next measures the free space.
        let size = isRecent(enlargedAt) ? first : current
        // A disk that fails its checkpoints cannot give up its garbage until the next attempt.
        // A quarter leaves room for the reserve, and for the merged siblings that may have been refused.
        guard !isRecent(failedAt), live < size / 4 else { return }
        let text = "\(world.name(process)) refuses writes with \(live) live bytes on a disk of \(size): \(failure)"
        world.end(with: Violation(.space, text))
    }
}

extension DiskWork.Lane {
    fileprivate var index: Int {
        switch self {
        case .write: 0
        case .read: 1
        case .background: 2
        case .sync: 3
        }
    }
}

// Disks of a size (`DiskPlan.size`).
//
// What must hold: **a node refuses no write for lack of room while its disk works and is mostly garbage or free.** That a full one
// recovers is part of every run's liveness: when the faults end, the operator makes the disks larger and does nothing else.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire

extension World {
    /// A node has said that it refuses writes.
    func checkRefusal(_ failure: StorageFailure, of node: SimulatedNode) {
        guard case .diskFull = failure, let first = plan.disk.size, let current = node.disk.size,
            let live = node.engine?.statistics.liveBytes
        else { return }
        let delay = TimeSpan.seconds(2).nanoseconds
        // A node learns that its disk has grown when it next measures the free space.
        let size = node.diskEnlargedAt.map { now - $0 < delay } == true ? first : current
        // A disk that fails its checkpoints cannot give up its garbage until the next attempt.
        if let failedAt = node.diskFailedAt, now - failedAt < delay { return }
        // A quarter leaves room for the reserve, and for the merged siblings that may have been refused.
        guard live < size / 4 else { return }
        let text = "\(node.member.number) refuses writes with \(live) live bytes on a disk of \(size): \(failure)"
        end(with: Violation(.space, key: nil, records: [], text))
    }

    func enlarge(_ disk: SimulatedDisk) { disk.size = plan.disk.size.map { 16 * $0 } }
}

extension RunPlan {
    /// Disks that a run writes over several times, and that its live data may outgrow. The engine's sizes are those of production, far
    /// beyond such a disk.
    mutating func drawSmallDisks(_ draws: inout SeededGenerator) {
        let size = draws.weighted([256 << 10: 2, 1 << 20: 1])
        // The check assumes writes of a small share of the disk, and one transaction writes up to some dozen pages.
        disk.size = workload.transactions == nil ? size : 2 << 20
        let production = LogEngine.Settings()
        storage.segmentBytes = production.segmentBytes
        storage.compactionSpareBytes = production.compactionSpareBytes
        storage.checkpointBytes = production.checkpointBytes
        storage.compactionStepBytes = max(storage.compactionStepBytes, 1_000)
        storage.checkpointStepBytes = max(storage.checkpointStepBytes, 1_000)
        limits.maxSiblings = 3
        limits.warnSiblings = min(limits.warnSiblings, limits.maxSiblings)
        workload.valueBytes = size / 256 ... size / 64
        workload.keysPerType = draws.weighted([2: 1, 8: 1, 32: 1])
        // A long run leaves megabytes of such values to repair, which the slowest budget does not bring within the run's bounds.
        if workload.commands == nil, workload.transactions == nil {
            replication.background.bytesPerSecond = max(replication.background.bytesPerSecond, size / 4)
        }
        // It refuses writes by design.
        faults.kinds.removeAll { $0 == .fullDisk }
    }
}

extension PlantedBug {
    /// The store does not look at free space: garbage fills the disk.
    static let ignoredFreeSpace = PlantedBug("ignoredFreeSpace", nil, .space, within: 10) { seed in
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        var plan = RunPlan(seed: seed, options: options)
        plan.disk.tellsFreeSpace = false
        return plan
    }
}

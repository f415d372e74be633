// Plans that aim at one feature, for planted bugs and directed tests. The seed still draws the timing.

import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage

extension RunPlan {
    /// Drawn plans of plain requests, whose bugs would hide behind ordered ones.
    /// - Parameter kind: the type of all keys.
    static func plain(
        of kind: TypeKind? = nil, _ choose: @escaping @Sendable (inout SimulationRun.Options) -> Void = { _ in }
    )
        -> @Sendable (UInt64) -> RunPlan
    {
        { seed in
            var options = SimulationRun.Options()
            options.drawsSides = false
            choose(&options)
            var plan = RunPlan(seed: seed, options: options)
            if let kind { plan.use(kind) }
            plan.workload.ordered = .off
            return plan
        }
    }

    /// All keys of the main workload are of this type.
    mutating func use(_ kind: TypeKind) {
        bucketTypes.removeAll { $0.name == "\(kind)s" }
        bucketTypes.append(BucketType(name: "\(kind)s", n: replicas, kind: kind))
        workload.bucketTypes = ["\(kind)s"]
    }

    /// A drawn plan with this side workload.
    static func drawn(with kind: WorkloadKind, _ seed: UInt64) -> RunPlan {
        var plan = plain()(seed)
        plan.add(kind)
        return plan
    }

    /// One side workload on production's settings, under partitions, restarts and slow links.
    static func alone(_ kind: WorkloadKind, _ seed: UInt64, size: Int? = nil) -> RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.workload, plan.awaitsRest) = (seed.isMultiple(of: 3) ? 5 : 3, .nobody, false)
        plan.faults.kinds = [.partition, .partition, .kill, .slowLink, .brokenConnection]
        (plan.faults.interval, plan.faults.longest) = (.milliseconds(100), .seconds(3))
        plan.network.delay = DelayPlan(least: 50_000, spread: 100_000, tailPermille: 100, tail: 10_000_000)
        plan.add(kind, size: size)
        return plan
    }

    /// A healthy cluster whose two clients overwrite the same keys of the type `lww` through different owners.
    static func racingPuts(_ seed: UInt64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        plan.use(.lww)
        (plan.workload.sessionsPerClient, plan.workload.doorSessions, plan.workload.ordered) = (2, 1_000, .off)
        (plan.workload.keysPerType, plan.workload.skewness) = (3, 0)
        (plan.workload.thinkTime, plan.workload.returnBody) = (.milliseconds(2), 0)
        plan.workload.mix.keep([.get, .blindPut])
        plan.workload.mix.blindPut = 40
        return plan
    }

    static func indexedPuts(_ seed: UInt64) -> RunPlan {
        var plan = racingPuts(seed)
        (plan.workload.operations, plan.workload.listingInterval) = (100, .milliseconds(100))
        return plan
    }

    /// Many stories of TTLs without ordered commands, under long partitions.
    static func expiring(_ seed: UInt64) -> RunPlan {
        var plan = alone(.expiry, 2 * seed, size: 80)
        plan.replication.largeObjectBytes = seed.isMultiple(of: 3) ? 1 : 4_096
        (plan.faults.kinds, plan.faults.interval, plan.faults.longest) = (
            [.partition, .partition, .kill, .stop], .milliseconds(400), .seconds(8)
        )
        return plan
    }

    /// Many keys, so that a delete is often a key's last write. With even seeds, blackouts take back what slow disks have not synced.
    static func watched(_ seed: UInt64, rounds: Int64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.partitions, plan.awaitsRest, plan.feedRounds) = (2, false, rounds)
        (plan.replication.roundInterval, plan.replication.exchangeInterval) = (.milliseconds(100), .milliseconds(20))
        (plan.workload.keysPerType, plan.workload.skewness, plan.workload.ordered) = (60, 0, .off)
        plan.workload.mix.keep([.blindPut, .blindDelete])
        (plan.workload.mix.blindDelete, plan.workload.thinkTime) = (15, .milliseconds(200))
        plan.add(.feed)
        guard seed.isMultiple(of: 2) else { return plan }
        plan.disk.fsync = DelayPlan(least: 30_000_000, spread: 30_000_000)
        (plan.faults.kinds, plan.faults.interval, plan.faults.longest) = (
            [.blackout], .milliseconds(700), .milliseconds(50)
        )
        return plan
    }

    /// Few keys, many restarts, and time for rounds between them.
    static func retiring(_ seed: UInt64) -> RunPlan {
        let plans = (0...).lazy.map { plain(of: seed.isMultiple(of: 2) ? .siblings : .lww)(seed &* 1_000 &+ $0) }
        var plan = plans.first { $0.replicas >= 3 && $0.nodes <= 5 && $0.partitions <= 16 } ?? RunPlan(seed: seed)
        (plan.workload.clients, plan.workload.sessionsPerClient, plan.workload.keysPerType) = (2, 2, 2)
        (plan.workload.operations, plan.workload.thinkTime) = (160, .milliseconds(300))
        (plan.faults.interval, plan.faults.longest, plan.awaitsRest) = (.milliseconds(500), .milliseconds(400), false)
        plan.replication.roundInterval = .milliseconds(10)
        plan.add(.retirement)
        return plan
    }

    /// A healthy cluster. A key with one owner may have none in the asker's zone, and then the other zone must mint.
    static func inTwoZones(_ seed: UInt64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.partitions, plan.zones) = (5, 32, ["near", "near", "far", "far", "far"])
        plan.bucketTypes = [
            BucketType(name: "default", n: 3, kind: .siblings), BucketType(name: "n1", n: 1, kind: .siblings),
        ]
        // An owner that is late is rightly passed over.
        (plan.network.delay.tailPermille, plan.disk.fsync.tailPermille) = (0, 0)
        (plan.workload, plan.isHealthy, plan.awaitsRest) = (.nobody, true, false)
        plan.add(.zones, size: 100)
        return plan
    }

    /// One story of data directories, without other faults.
    static func telling(_ story: DirectoryStory, _ seed: UInt64) -> RunPlan {
        var (plan, draws) = (RunPlan(seed: seed), SeededGenerator(seed: seed ^ 0x4469_7265_6374_0000))
        plan.nodes = story == .lostSegments ? 3 : draws.weighted([3: 1, 5: 2])
        plan.partitions = draws.weighted([4: 1, 8: 1])
        plan.bucketTypes = [BucketType(name: BucketType.defaultName, n: 3, kind: .siblings)]
        (plan.workload, plan.directoryStory, plan.awaitsRest) = (.nobody, story, false)
        plan.replication.hintAfter = .milliseconds(50)
        plan.replication.retryInterval = .milliseconds(Int64(draws.weighted([20: 1, 200: 1])))
        plan.replication.scanBatchBytes = UInt32(draws.weighted([100: 1, 64 << 10: 1]))
        plan.replication.scansAtOnce = 1 + draws.below(6)
        let delay = Int64(draws.weighted([20_000: 2, 1_000_000: 1]))
        plan.network.delay = DelayPlan(least: delay, spread: 3 * delay)
        let fsync = Int64(draws.weighted([100_000: 1, 5_000_000: 2]))
        plan.disk.fsync = DelayPlan(least: fsync, spread: 4 * fsync)
        plan.disk.blockingReads = draws.weighted([0: 1, 500: 1])
        plan.storage.recentBytes = 0
        if story == .lostSegments {
            (plan.storage.segmentBytes, plan.storage.checkpointBytes, plan.storage.checkpointShare) = (20_000, 5_000, 0)
        }
        plan.add(.directories, size: story == .lostSegments ? 400 : 24)
        return plan
    }
}

// The parts of a plan that concern ordered commands.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes

extension RunPlan {
    /// Some runs keep the merging behaviour, which has tallies and removal entries, and a few order everything.
    mutating func drawOrderedMode(_ draws: inout SeededGenerator) {
        let share = draws.below(10)
        workload.ordered = share < (workload.embedding == nil ? 3 : 5) ? .off : share == 9 ? .all : nil
    }

    /// A short run with few keys in few groups, so that batches, takeovers and duels are frequent.
    mutating func drawOrderedRun(_ draws: inout SeededGenerator) {
        replicas = draws.weighted([3: 3, 5: 1])
        nodes = replicas + draws.weighted([0: 3, 1: 1])
        partitions = draws.weighted([1: 3, 2: 1])
        var kinds: [TypeKind] = [.redis, .redis, .redis, .redis, .siblings, .siblings, .lww, .lww, .bcounter]
        draws.shuffle(&kinds)
        let used = Set(kinds.prefix(1 + draws.below(2))).sorted { $0.rawValue < $1.rawValue }
        bucketTypes = Set(used + [.siblings]).sorted { $0.rawValue < $1.rawValue }.map {
            BucketType(name: Self.name(of: $0), n: replicas, kind: $0)
        }
        workload.bucketTypes = used.map(Self.name)
        replication.largeObjectBytes = draws.weighted([1: 1, 150: 1, 4_096: 2])
        let commands = workload.drawCommands(&draws)
        workload.commands = commands
        drawOrderedFaults(&draws)
        // Idle time is most of a run's cost.
        replication.roundInterval = .milliseconds(Int64(draws.weighted([10: 1, 50: 2, 200: 1])))
        replication.exchangeInterval = min(replication.exchangeInterval, .milliseconds(100))
        replication.scrubInterval = replication.scrubInterval == .zero ? .zero : .milliseconds(250)
        process.startWithin = min(process.startWithin, .milliseconds(20))
        process.wake = .microseconds(Int64(draws.weighted([0: 3, 500: 1])))
        if draws.chance(1, in: 3) { drawStaleReplicas(&draws) }
    }

    /// Every owner misses messages and is slow to be repaired, and holders are deposed early. So batches rest on stale bases.
    mutating func drawStaleReplicas(_ draws: inout SeededGenerator) {
        faults.lossyLinks = DatagramPlan(
            lost: draws.weighted([100: 1, 200: 2, 350: 1]), repeated: draws.weighted([0: 1, 50: 1]),
            overtaken: draws.weighted([0: 1, 200: 1]))
        faults.kinds.append(.datagrams)
        replication.hintAfter = max(
            .milliseconds(Int64(draws.weighted([10: 1, 40: 1]))), TimeSpan(nanoseconds: 10 * network.delay.least))
        replication.hintInterval = .milliseconds(5)
        replication.maxHints = 0
        replication.exchangeInterval = .milliseconds(300)
        workload.commands?.hasMixedKeys = draws.chance(2, in: 3)
        workload.mix.blindPut = 30
        workload.timeout = min(workload.timeout, replication.hintAfter * 10)
        faults.interval = max(faults.interval, replication.hintAfter)
    }

    private static func name(of kind: TypeKind) -> String { kind == .siblings ? BucketType.defaultName : kind.rawValue }

    /// The faults are as many as a short run can feel, and those that end a holding are in most runs.
    private mutating func drawOrderedFaults(_ draws: inout SeededGenerator) {
        let sessions = Int64(workload.clients * workload.sessionsPerClient)
        let step = workload.thinkTime.nanoseconds / 2 + 4 * network.delay.least + 3 * disk.fsync.least
        let count = draws.weighted([4: 1, 10: 2, 25: 1])
        let lengthWithoutFaults = step * Int64(workload.operations) / sessions
        faults.interval = TimeSpan(nanoseconds: lengthWithoutFaults * Int64(1 << draws.below(4)) / Int64(count))
        faults.longest = .milliseconds(Int64(draws.weighted([50: 1, 500: 2, 2_000: 1])))
        faults.atMost = count
        faults.aimed = draws.weighted([0: 1, 500: 2, 1_000: 1])
        guard !faults.kinds.isEmpty else { return }
        for kind in [FaultKind.kill, .partition, .asymmetricCut, .brokenConnection] where draws.chance(1, in: 2) {
            faults.kinds.append(kind)
        }
        if case .only = faults.losses { faults.losses = .only([MemberNumber(UInt32(1 + draws.below(nodes)))]) }
    }
}

extension WorkloadPlan {
    mutating func drawCommands(_ draws: inout SeededGenerator) -> CommandPlan {
        var commands = CommandPlan()
        commands.hasMixedKeys = draws.chance(2, in: 5)
        commands.identified = draws.weighted([0: 2, 200: 2, 800: 1])
        commands.orderedReads = draws.weighted([0: 1, 300: 2, 1_000: 1])
        commands.firstShape = draws.below(3)
        clients = 1 + draws.below(2)
        sessionsPerClient = draws.weighted([1: 1, 2: 2, 3: 2])
        doorSessions = draws.weighted([300: 1, 700: 1, 1_000: 2])
        operations = draws.weighted([30: 1, 60: 2, 100: 1])
        keysPerType = draws.weighted([1: 2, 2: 2, 3: 1])
        thinkTime = .microseconds(Int64(draws.weighted([0: 1, 2_000: 2, 30_000: 2])))
        timeout = .milliseconds(Int64(draws.weighted([50: 1, 300: 2, 2_000: 1])))
        returnBody = draws.weighted([300: 1, 1_000: 2])
        valueBytes = 32 ... draws.weighted([32: 2, 200: 1])
        quorums = [WorkloadPlan.Quorums()]
        mix.blindPut = commands.hasMixedKeys ? 30 : 5
        mix.conditional = draws.weighted([5: 1, 20: 2])
        return commands
    }
}

// What operators and disks do to whole data directories: swapping them, losing segments, restoring copies of different ages.
//
// These faults take back acknowledged state, which the checkers of histories rightly never excuse. So each has a run of its own, in
// which the seed draws the cluster, the timing and who is hit, and which knows what every key must hold in the end.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire

/// One seed of one such fault.
public struct DirectoryRun: Sendable {
    public enum Fault: String, CaseIterable, Sendable {
        case swapped
        case lostSegments
        case oldCopies
    }

    public var fault: Fault
    public var seed: UInt64
    public var omitted: OmittedRule?
    /// Whether a node stops on the store of another member, as the server does.
    var refusesForeignStores = true

    public init(_ fault: Fault, seed: UInt64, without omitted: OmittedRule? = nil) {
        (self.fault, self.seed, self.omitted) = (fault, seed, omitted)
    }

    /// What went wrong, in words; empty where nothing did.
    public func run() throws(LayoutError) -> [String] {
        var draws = SeededGenerator(seed: seed ^ 0x4469_7265_6374_0000)
        let cluster = OperatedCluster(try World(plan(&draws)))
        switch fault {
        case .swapped: swap(in: cluster, &draws)
        case .lostSegments: loseSegments(in: cluster, &draws)
        case .oldCopies: restoreOldCopies(in: cluster, &draws)
        }
        return cluster.violations
    }

    private func plan(_ draws: inout SeededGenerator) -> RunPlan {
        var plan = RunPlan(seed: seed)
        plan.nodes = fault == .lostSegments ? 3 : draws.weighted([3: 1, 5: 2])
        plan.partitions = draws.weighted([4: 1, 8: 1])
        plan.bucketTypes = [BucketType(name: BucketType.defaultName, n: 3, kind: .siblings)]
        // The run makes its own requests. One that nobody makes keeps the world from ending.
        (plan.workload.clients, plan.workload.operations) = (0, 1)
        plan.workload.keysPerType = fault == .lostSegments ? 400 : 24
        plan.bounds.safety = .seconds(3_600)
        plan.replication.omitted = omitted
        plan.replication.exchangeInterval = .milliseconds(200)
        plan.replication.roundInterval = .milliseconds(50)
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
        if fault == .lostSegments {
            (plan.storage.segmentBytes, plan.storage.checkpointBytes) = (20_000, 5_000)
            plan.storage.checkpointShare = 0
        }
        return plan
    }

    /// Two nodes are started on each other's directories. Either both refuse, or no acknowledged key is missed.
    private func swap(in cluster: OperatedCluster, _ draws: inout SeededGenerator) {
        let (keys, nodes) = (cluster.world.keys, cluster.world.nodes)
        cluster.write("first", to: keys, through: nodes[0])
        let one = draws.below(nodes.count)
        let pair = [nodes[one], nodes[(one + 1 + draws.below(nodes.count - 1)) % nodes.count]]
        func exchangeDirectories() {
            for node in pair { cluster.world.end(node, hard: false) }
            (pair[0].disk, pair[1].disk) = (pair[1].disk, pair[0].disk)
            for node in pair {
                cluster.world.start(node)
                if refusesForeignStores, node.machine?.foreignStoreOwner != nil { cluster.world.end(node, hard: false) }
            }
        }
        exchangeDirectories()
        if pair.allSatisfy({ $0.state == .down }) { exchangeDirectories() }
        cluster.awaitService()
        for node in pair {
            for (key, values) in zip(keys, cluster.read(keys, .quorum, through: node)) where values == [] {
                cluster.violations.append("\(key) was acknowledged, and reads as absent through \(node.member.name)")
            }
        }
    }

    /// A node loses its oldest segments, and writes one key again and again while it finds that out.
    private func loseSegments(in cluster: OperatedCluster, _ draws: inout SeededGenerator) {
        let (world, keys) = (cluster.world, cluster.world.keys)
        let node = world.nodes[draws.below(world.nodes.count)]
        cluster.write("first", to: keys, through: node)
        // The segments that are lost must not be the newest, and a checkpoint must know what they held.
        let filler = ObjectKey(type: BucketType.defaultName, bucket: "other", key: "filler")
        for _ in 0 ..< 3 { cluster.write(String(repeating: "x", count: 15_000), to: [filler], through: node) }
        cluster.pass(.milliseconds(500))
        world.end(node, hard: false)
        let segments = ((try? node.disk.list()) ?? []).filter { $0.hasSuffix(".log") }
        for file in segments.dropLast(2).prefix(2) { try? node.disk.remove(file) }
        world.start(node)
        cluster.awaitService()
        let hot = ObjectKey(type: BucketType.defaultName, bucket: "other", key: "hot")
        for key in keys.prefix(12) {
            cluster.write("again", to: [hot], through: node)
            _ = cluster.read([key], .quorum, through: node)
        }
        cluster.pass(.seconds(2))
        guard let machine = node.machine else { return cluster.violations.append("the node does not start") }
        if machine.counters.faults == 0 { cluster.violations.append("the run has lost no record") }
        if machine.counters.renewals > 1 {
            cluster.violations.append("one loss has cost \(machine.counters.renewals) identities")
        }
        if !machine.lostRecords.isEmpty {
            cluster.violations.append("\(machine.lostRecords.count) records are still lost after two seconds")
        }
        for (key, values) in zip(keys, cluster.read(keys, .all, through: node)) where values != ["first"] {
            cluster.violations.append("\(key) reads as \(values.map { "\($0)" } ?? "an error")")
        }
    }

    /// Copies are made before, between and after two series of deletes, and each node is restored from one of them. The oldest
    /// take writes before the others start. A delete stands where an owner's copy was made after it, and every write survives.
    private func restoreOldCopies(in cluster: OperatedCluster, _ draws: inout SeededGenerator) {
        let (world, keys, nodes) = (cluster.world, cluster.world.keys, cluster.world.nodes)
        // The first copies hold hints for a node that is away.
        let absent = draws.chance(1, in: 2) ? nodes[1 + draws.below(nodes.count - 1)] : nil
        if let absent { world.end(absent, hard: false) }
        cluster.pass(.milliseconds(200))
        cluster.write("first", to: keys, through: nodes[0])
        cluster.pass(.milliseconds(200))
        var copies = [nodes.map { DirectoryCopy(of: $0.disk) }]
        if let absent { world.start(absent) }
        cluster.awaitService()
        for series in 1 ... 2 {
            cluster.deleteAndReclaim(keys.indices.filter { $0 % 3 == series }.map { keys[$0] })
            copies.append(nodes.map { DirectoryCopy(of: $0.disk) })
        }

        var ages = nodes.map { _ in draws.weighted([0: 3, 1: 2]) }
        let newest = draws.below(nodes.count)
        ages[newest] = 2
        for node in nodes {
            world.end(node, hard: false)
            node.disk = copies[ages[node.index]][node.index].restored(on: world.newDisk())
        }
        let early = nodes.filter { ages[$0.index] == ages.min() }
        for node in early { world.start(node) }
        cluster.pass(.seconds(1))
        let rewritten = cluster.tryToWrite("second", to: keys.filter { _ in draws.chance(1, in: 3) }, through: early[0])
        // Some hear of the newest copy later than others.
        for node in nodes where node.index != newest && draws.chance(1, in: 3) {
            let span = TimeSpan.milliseconds(Int64(1 + draws.below(600)))
            let sides = [node, nodes[newest]].map { [ProcessName.member($0.member.number)] }
            world.perform(.partition(sides[0], sides[1], breaks: false, during: span))
        }
        for node in nodes where node.state == .down {
            world.start(node)
            cluster.pass(.milliseconds(Int64(draws.weighted([0: 2, 20: 1, 400: 1]))))
        }
        // An old copy serves until it is connected to a newer one.
        cluster.awaitService()
        cluster.pass(.seconds(1))
        cluster.awaitService()
        cluster.awaitHints()

        if nodes[newest].machine?.counters.renewals != 0 { cluster.violations.append("the newest copy was given up") }
        for (place, values) in cluster.read(keys, .all, through: nodes[newest]).enumerated() {
            let series = place % 3
            let isDeleted = series > 0 && world.owners(of: place).contains { ages[$0.index] >= series }
            guard let values else {
                cluster.violations.append("\(keys[place]) cannot be read")
                continue
            }
            if values.contains("first") == isDeleted {
                cluster.violations.append("\(keys[place]) \(isDeleted ? "is back" : "is lost"); copies: \(ages)")
            }
            if rewritten.contains(keys[place]), !values.contains("second") {
                cluster.violations.append("\(keys[place]) has lost a write since the restore; copies: \(ages)")
            }
        }
    }
}

/// The files of a disk at one instant.
private struct DirectoryCopy {
    private let files: [(name: String, content: [UInt8])]

    init(of disk: SimulatedDisk) { files = ((try? disk.list()) ?? []).map { ($0, disk.content(of: $0) ?? []) } }

    func restored(on disk: SimulatedDisk) -> SimulatedDisk {
        for file in files { disk.place(file.content, in: file.name) }
        return disk
    }
}

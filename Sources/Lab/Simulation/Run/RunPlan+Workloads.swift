// Which workloads a run has, and what each needs of the cluster.
//
// `RunPlan.workload` is the main one. Many seeds draw up to three *side* workloads besides, which have keys of their own.

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire

/// A feature that a run uses and checks.
public enum WorkloadKind: String, Hashable, Sendable, CaseIterable {
    case values, types, listings, indexes
    case commands, transactions, hashes, pages, scripts, blockingPops, pipelines
    case counts, lateWrites, expiry, feed, retirement, settings, zones, directories

    /// Those that can run beside the main one.
    public static let sides = allCases.filter { $0.size > 0 }

    /// How many requests or keys it has as a side workload.
    fileprivate var size: Int {
        switch self {
        case .values, .types, .listings, .indexes: 0
        case .retirement: 4
        case .lateWrites: 6
        case .pipelines, .expiry, .zones: 10
        case .directories: 12
        case .blockingPops, .feed, .settings, .pages: 16
        case .commands, .transactions, .hashes, .scripts: 24
        case .counts: 36
        }
    }

    fileprivate var usesRedis: Bool {
        [.commands, .transactions, .hashes, .pages, .scripts, .blockingPops, .pipelines, .counts, .lateWrites].contains(
            self)
    }
}

extension RunPlan {
    /// All workloads of the run, in their order.
    public var workloads: [WorkloadKind] {
        var kinds = Set(sides.keys)
        if workload.listingInterval > .zero { kinds.insert(.listings) }
        if workload.commands != nil { kinds.insert(.commands) }
        if let transactions = workload.transactions {
            kinds.formUnion([.transactions, .pages] + (transactions.families.contains(.hash) ? [.hashes] : []))
        }
        if mainKinds.contains(where: { !$0.holdsContents }) { kinds.insert(.types) }
        if mainKinds.contains(where: \.holdsContents) {
            kinds.formUnion([.values] + (kinds.contains(.listings) ? [.indexes] : []))
        }
        return WorkloadKind.allCases.filter(kinds.contains)
    }

    /// The types of the main workload's keys, unless it makes commands or transactions.
    private var mainKinds: [TypeKind] {
        guard workload.commands == nil, workload.transactions == nil else { return [] }
        return definition.bucketTypes.filter { workload.bucketTypes.contains($0.name) }.map(\.kind)
    }

    func generator(for kind: WorkloadKind) -> SeededGenerator {
        SeededGenerator(seed: kind.rawValue.utf8.reduce(seed) { $0 &* 257 &+ UInt64($1) })
    }

    // MARK: Choosing

    /// The main workload gets shorter, so that the run costs about as much as without them.
    mutating func drawSides(_ draws: inout SeededGenerator) {
        var kinds = WorkloadKind.sides.filter(canHave)
        draws.shuffle(&kinds)
        // Runs of commands and transactions are short, so a side workload doubles their cost.
        let alone = workload.commands == nil && workload.transactions == nil ? 4 : 12
        for kind in kinds.prefix(draws.weighted([0: alone, 1: 2, 2: 1, 3: 1])) { add(kind) }
        if !sides.isEmpty { workload.operations = min(workload.operations, max(75, workload.operations / 4)) }
    }

    private func canHave(_ kind: WorkloadKind) -> Bool {
        switch kind {
        case .commands: workload.commands == nil
        case .transactions: workload.transactions == nil
        case .retirement: mainKinds.contains(where: \.holdsContents)
        case .lateWrites, .directories: replicas >= 3
        default: kind.size > 0
        }
    }

    /// Adds a side workload, if the cluster can have it.
    mutating func add(_ kind: WorkloadKind, size: Int? = nil) {
        guard sides[kind] == nil, canHave(kind) else { return }
        sides[kind] = size ?? kind.size
        // Only a start ends an identity.
        if kind == .retirement { faults.kinds += [.kill, .stop] }
        fitSides()
    }

    /// Gives the side workloads what they need, and drops those that the cluster has become too small for.
    mutating func fitSides() {
        sides = sides.filter { canHave($0.key) }
        guard !sides.isEmpty else { return }
        if bucketTypes.isEmpty { bucketTypes = definition.bucketTypes }
        for kind in WorkloadKind.sides where sides[kind] != nil { fit(kind) }
        // Their keys and tombstones must still be repaired and reclaimed within a run's bounds.
        replication.markersRemembered = max(replication.markersRemembered, 32)
        replication.endingsRemembered = max(replication.endingsRemembered, 32)
        replication.scrubKeys = max(replication.scrubKeys, 16)
        replication.roundInterval = min(replication.roundInterval, .milliseconds(500))
        replication.exchangeInterval = min(replication.exchangeInterval, .milliseconds(500))
    }

    private mutating func fit(_ kind: WorkloadKind) {
        if kind.usesRedis {
            need(RedisDatabase.typeName, .redis)
            // No client can read a page at all its owners, so only the scrub finds one that has rotted.
            if !faults.badDisks.isEmpty { replication.scrubInterval = .milliseconds(250) }
        }
        switch kind {
        case .commands: for type in [TypeKind.lww, .bcounter] { need(type.rawValue, type) }
        case .transactions, .hashes, .scripts, .blockingPops, .pages:
            // Some keys have a TTL, and no fault ends a clock's jump.
            if sides[.expiry] == nil { replication.maxClockSkew = .seconds(86_400) }
            guard kind == .pages else { break }
            (limits.maxUpdateEntries, disk.size) = (12, disk.size.map { max($0, 2 << 20) })
        case .counts: need(Census.typeName, Census.kinds[Int(seed % UInt64(Census.kinds.count))])
        case .lateWrites:
            for type in LateWrites.kinds { need(type.rawValue, type) }
            allowTTLs()
        case .expiry:
            need(Expiry.typeName, .redis, BucketProperties(ordered: seed.isMultiple(of: 2) ? .off : .default))
            replication.maxClockSkew = ReplicationSettings().maxClockSkew
            allowTTLs()
        case .feed:
            need(Watchers.typeName, seed.isMultiple(of: 2) ? .siblings : .set)
            // A retention is counted in rounds of this length.
            replication.roundInterval = max(replication.roundInterval, .milliseconds(50))
            allowTTLs()
        case .retirement, .directories:
            // Both wait for many rounds.
            if kind == .retirement { replication.retiredEntries = 1 }
            replication.roundInterval = min(replication.roundInterval, .milliseconds(50))
            replication.exchangeInterval = min(
                replication.exchangeInterval, .milliseconds(kind == .retirement ? 50 : 200))
        case .zones: if zones.isEmpty { zones = (0 ..< machines).map { "z\($0 % 2)" } }
        case .values, .types, .listings, .indexes, .pipelines, .settings: break
        }
    }

    /// A bucket type that is there from the start.
    private mutating func need(_ name: String, _ kind: TypeKind, _ properties: BucketProperties = BucketProperties()) {
        transitions.lateTypes.removeAll { $0 == name }
        guard !bucketTypes.contains(where: { $0.name == name }) else { return }
        let properties = BucketProperties.standard.merging(overrides: properties)
        bucketTypes.append(BucketType(name: name, n: replicas, kind: kind, properties: properties))
    }

    /// Keys with TTLs cannot be read while no majority of the clocks agrees. Only the scrub repeats a removal that has failed.
    private mutating func allowTTLs() {
        (process.skew, process.drift) = (min(process.skew, .milliseconds(100)), min(process.drift, 200))
        faults.kinds.removeAll { $0 == .clockJump || $0 == .clockDrift }
        if replication.scrubInterval == .zero { replication.scrubInterval = .milliseconds(250) }
    }

    // MARK: Making

    func makeWorkloads(in world: World) -> [any Workload] {
        var all: [any Workload]
        if let commands = workload.commands {
            all = [OrderedCommands(workload, commands, bucket: "b", world.draws.workload, in: world)]
        } else if let transactions = workload.transactions {
            all = [Transactions(workload, transactions, world.draws.workload, in: world)]
        } else {
            all = [Values(in: world)]
        }
        all += [Timeline(in: world), Retirement(in: world)]
        for kind in WorkloadKind.sides where sides[kind] != nil { all += make(kind, in: world) }
        if !world.keys.paged.isEmpty { all.insert(Pages(in: world), at: 0) }
        if workload.listingInterval > .zero { all.append(Indexes(in: world)) }
        return all + [Listings(in: world)]
    }

    private func make(_ kind: WorkloadKind, in world: World) -> [any Workload] {
        var (draws, load) = (generator(for: kind), WorkloadPlan())
        func pace() {
            (load.clients, load.sessionsPerClient, load.operations) = (2, 2, sides[kind] ?? 0)
            load.thinkTime = TimeSpan(nanoseconds: 8 * faults.span.nanoseconds / Int64(max(1, load.operations)))
        }
        switch kind {
        case .commands:
            let commands = load.drawCommands(&draws)
            load.bucketTypes = [
                RedisDatabase.typeName, draws.pick([BucketType.defaultName, "lww", "bcounter"]) ?? "lww",
            ]
            pace()
            return [OrderedCommands(load, commands, bucket: "ordered", draws, in: world)]
        case .transactions, .hashes, .pages, .scripts, .blockingPops:
            let transactions = load.drawTransactions(for: kind, &draws)
            load.doorSessions = 700
            pace()
            let made = Transactions(load, transactions, draws, in: world)
            return kind == .blockingPops ? [BlockingPops(waitingFor: made, in: world), made] : [made]
        case .pipelines: return [Pipelines(in: world)]
        case .counts: return [Census(in: world)]
        case .lateWrites: return [LateWrites(in: world)]
        case .expiry: return [Expiry(in: world)]
        case .feed: return [Watchers(in: world)]
        case .settings: return [SettingsEditors(in: world)]
        case .zones: return [LocalWrites(in: world)]
        case .directories: return [Directories(in: world)]
        case .values, .types, .listings, .indexes, .retirement: return []
        }
    }
}

extension FaultPlan {
    /// About how long the faults go on, within limits: a side workload spreads its requests over this time.
    var span: TimeSpan { min(max(interval * Int64(min(atMost, 1_000)), .milliseconds(200)), .seconds(2)) }
}

extension TypeKind {
    /// How nodes treat keys of this type.
    var rule: TypeRule { TypeRule(self, in: TypeRegistry.standard.includingRedis) }
}

// The part of a plan that concerns transactions.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

/// What a run of transactions does beyond its `WorkloadPlan`.
public struct TransactionPlan: Hashable, Sendable {
    /// In database 0 the keys are together by their tag.
    public var database = 1
    /// What the keys hold, in turn. A plain `SET` can make a number of any key.
    public var families = Transaction.Family.allCases
    public var hasPlainWrites = false
    /// Long elements fill a page quickly.
    public var elementBytes = 500
    /// Of 1000 writing transactions so many end with an error that undoes them.
    public var failing = 100
    /// Whether one list gets more pages than one step of a collection removes.
    public var hasLongList = false
    /// How many elements one command inserts, at most.
    public var mostElements = 8
    /// Whether each transaction travels as a Lua script.
    public var usesScripts = false

    public init() {}

    func keys(_ count: Int) -> [ObjectKey] { (0 ..< count).map { key("k\($0)") } }

    /// What is moved here expires.
    var doomed: ObjectKey { key("doomed") }

    private func key(_ name: String) -> ObjectKey {
        ObjectKey(type: RedisDatabase.typeName, bucket: RedisDatabase.bucketName(database), key: "{t}" + name)
    }

    var line: String {
        "database \(database); \(families.map { "\($0)" }.joined(separator: ", ")); elements of \(elementBytes) bytes; "
            + "\(failing) of 1000 fail" + (hasPlainWrites ? "; plain writes" : "")
            + (hasLongList ? "; a long list" : "")
    }
}

extension RunPlan {
    /// Replaces the keys and requests of a run of ordered commands, and keeps its cluster, timing and faults.
    mutating func drawTransactions(_ draws: inout SeededGenerator) {
        _ = workload.drawTransactions(for: nil, &draws)
        bucketTypes = [
            BucketType(name: BucketType.defaultName, n: replicas, kind: .siblings),
            BucketType(name: RedisDatabase.typeName, n: replicas, kind: .redis),
        ]
        // A set moves into pages when one command adds more than half so many members.
        limits.maxUpdateEntries = 12
        // Some keys have a TTL, and no fault ends a clock's jump.
        replication.maxClockSkew = .seconds(86_400)
    }

    /// Pages are many more than the keys of other runs. Their repair must still end within a run's bounds.
    mutating func givePagesTime() {
        guard workload.transactions != nil else { return }
        replication.markersRemembered = max(replication.markersRemembered, 32)
        replication.scrubKeys = max(replication.scrubKeys, 16)
        // No client can read a page at all its owners, so only the scrub finds one that has rotted.
        if !faults.badDisks.isEmpty { replication.scrubInterval = .milliseconds(250) }
        let background = replication.background
        if disk.size != nil || background.bytesPerSecond < 1 << 20 || background.operationsPerSecond < 1_000 {
            workload.transactions?.hasLongList = false
        }
    }
}

extension WorkloadPlan {
    /// Makes this a workload of transactions.
    /// - Parameter side: which side workload it is; nil: the main one. Each has a database of its own.
    mutating func drawTransactions(for side: WorkloadKind?, _ draws: inout SeededGenerator) -> TransactionPlan {
        var plan = TransactionPlan()
        let sides: [WorkloadKind] = [.transactions, .hashes, .pages, .scripts, .blockingPops]
        plan.database = side.flatMap(sides.firstIndex).map { 2 + $0 } ?? draws.below(2)
        var families = Transaction.Family.allCases + [.list]
        if side == .pages { families.removeAll { $0 == .number } }
        draws.shuffle(&families)
        plan.families = side == .hashes ? [.hash] : Array(families.prefix(1 + draws.below(side == nil ? 3 : 2)))
        plan.hasPlainWrites = commands?.hasMixedKeys ?? draws.chance(1, in: 3)
        plan.elementBytes = side == nil || side == .pages ? draws.weighted([100: 1, 500: 3, 1_200: 1]) : 8
        plan.failing = draws.weighted([0: 1, 100: 2])
        plan.hasLongList = side == nil && draws.chance(1, in: 8)
        plan.usesScripts = side == .scripts
        (mix.get, mix.put, mix.update) = (20, 25, 25)
        mix.blindPut = plan.families == [.number] ? 40 : draws.weighted([4: 2, 20: 1])
        mix.delete = draws.weighted([0: 1, 10: 3])
        mix.blindDelete = draws.weighted([0: 1, 6: 3])
        mix.conditional = draws.weighted([0: 1, 8: 3])
        if side == .blockingPops {
            // The lists are often empty, and never of another type.
            (plan.families, plan.mostElements) = ([.list], 1)
            mix.keep([.get, .put, .delete])
        }
        (commands, transactions, bucketTypes) = (nil, plan, [RedisDatabase.typeName])
        keysPerType = 2 * plan.families.count
        return plan
    }
}

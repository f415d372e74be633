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
        var transactions = TransactionPlan()
        transactions.database = draws.below(2)
        var families = Transaction.Family.allCases + [.list]
        draws.shuffle(&families)
        transactions.families = Array(families.prefix(1 + draws.below(3)))
        transactions.hasPlainWrites = workload.commands?.hasMixedKeys == true
        transactions.elementBytes = draws.weighted([100: 1, 500: 3, 1_200: 1])
        transactions.failing = draws.weighted([0: 1, 100: 2])
        transactions.hasLongList = draws.chance(1, in: 8)
        (workload.commands, workload.transactions, placesRedisBySlot) = (nil, transactions, true)
        bucketTypes = [
            BucketType(name: BucketType.defaultName, n: replicas, kind: .siblings),
            BucketType(name: RedisDatabase.typeName, n: replicas, kind: .redis),
        ]
        workload.bucketTypes = [RedisDatabase.typeName]
        workload.keysPerType = 2 * transactions.families.count
        (workload.mix.get, workload.mix.put, workload.mix.update) = (20, 25, 25)
        workload.mix.blindPut = transactions.families == [.number] ? 40 : draws.weighted([4: 2, 20: 1])
        workload.mix.delete = draws.weighted([0: 1, 10: 3])
        workload.mix.blindDelete = draws.weighted([0: 1, 6: 3])
        workload.mix.conditional = draws.weighted([0: 1, 8: 3])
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

// Runs in which every write asks one member of a healthy cluster of two zones for a local quorum. A history does not record who was
// asked, so the other checkers take a receipt's zone on trust.
//
// What must hold:
//   - **A forwarded write is counted in its asker's zone**, whichever zone mints it (INV 42).
//   - **A write stays in its asker's zone**, if that zone has an owner of the key.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

/// One seed of writes with `local_quorum`.
struct ZoneRun: Sendable {
    let seed: UInt64
    let omitted: OmittedRule?

    /// By member. Member 1 is the asker.
    private static let zones = ["near", "near", "far", "far", "far"]

    init(seed: UInt64, without omitted: OmittedRule? = nil) { (self.seed, self.omitted) = (seed, omitted) }

    /// What is wrong, in words.
    func run() throws(LayoutError) -> [String] {
        let report = try SimulationRun(plan: plan).run()
        return (report.verdict.isOK ? [] : [report.description]) + report.history.records.compactMap(Self.violation)
    }

    private static func violation(in record: Record) -> String? {
        guard record.outcome == .ok, let receipt = record.receipt, let zone = receipt.zone else {
            return "\(record.id) has met no local quorum"
        }
        guard zone.name == zones[0] else { return "\(record.id) was counted in the zone \(zone.name)" }
        let isMintedNear = zones[RunPlan.index(of: receipt.coordinator)] == zones[0]
        return isMintedNear || zone.owners == 0 ? nil : "\(record.id) left its zone for \(receipt.coordinator)"
    }

    private var plan: RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.partitions, plan.zones, plan.replication.omitted) = (
            Self.zones.count, 32, Self.zones, omitted
        )
        // A key with one owner may have none in the asker's zone, and then the other zone must mint.
        plan.bucketTypes = [
            BucketType(name: "default", n: 3, kind: .siblings), BucketType(name: "n1", n: 1, kind: .siblings),
        ]
        plan.workload.bucketTypes = plan.bucketTypes.map(\.name)
        // An owner that is late is rightly passed over.
        (plan.network.delay.tailPermille, plan.disk.fsync.tailPermille) = (0, 0)
        (plan.workload.doorSessions, plan.workload.doors) = (1_000, 1)
        (plan.workload.operations, plan.workload.keysPerType, plan.workload.skewness) = (100, 20, 0)
        (plan.workload.quorums, plan.workload.returnBody) = ([WorkloadPlan.Quorums(w: .localQuorum)], 0)
        plan.workload.mix.keep([.blindPut])
        plan.awaitsRest = false
        return plan
    }
}

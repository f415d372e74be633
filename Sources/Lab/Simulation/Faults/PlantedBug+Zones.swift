// Mistakes in the counting of local quorums, and in keeping a request in its zone.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

extension PlantedBug {
    static let ofZones = [
        PlantedBug("distantAnswer", .localCounting, .regularity, within: 20) { seed in
            var plan = RunPlan(seed: seed)
            // With three owners in the zone, a read of two can miss a write that only one of them has.
            (plan.nodes, plan.replicas, plan.zones) = (5, 5, ["a", "a", "a", "b", "b"])
            plan.network.delay = DelayPlan(least: 50_000, spread: 100_000, tailPermille: 200, tail: 20_000_000)
            plan.workload.quorums = [WorkloadPlan.Quorums(r: .localQuorum, w: .localQuorum)]
            (plan.workload.doorSessions, plan.workload.floors, plan.workload.thinkTime) = (1_000, 0, .zero)
            return plan
        },
        PlantedBug("mintersZone", within: 3) { try !ZoneRun(seed: $0, without: .askersZone).run().isEmpty },
        PlantedBug("distantMinter", within: 3) { try !ZoneRun(seed: $0, without: .preferringZone).run().isEmpty },
    ]
}

// Mistakes in the order of last-writer-wins values, and in what such a value hides.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

extension PlantedBug {
    static let ofRanks = [
        PlantedBug("unrankedPut", .ranks, .resurrection, within: 10) { seed in
            var plan = racingPuts(seed)
            (plan.workload.mix.delete, plan.workload.mix.blindDelete) = (30, 10)
            (plan.workload.sessionsPerClient, plan.workload.keysPerType, plan.workload.operations) = (1, 1, 500)
            return plan
        },
        PlantedBug("incompleteBody", .ranks, of: .siblings, .regularity, within: 40),
        PlantedBug("unrankedSet", .ranks, .resurrection, within: 40) { seed in
            var options = SimulationRun.Options()
            options.isEmbedded = true
            // Of seeds in a row each has another embedding, and the first is that of strings.
            return RunPlan(seed: seed * UInt64(Embedding.allCases.count), options: options)
        },
        PlantedBug("uncoveredValue", .deletingHidden, .resurrection, within: 60) { seed in
            var plan = racingPuts(seed)
            (plan.workload.mix.delete, plan.workload.reusesWriteContexts) = (30, true)
            plan.workload.operations = 1_000
            return plan
        },
        PlantedBug("hiddenTerm", .hidingTerms, .listings, within: 20) { seed in
            var plan = racingPuts(seed)
            // Only the last listing is compared with reads, so the last puts of a key must race.
            (plan.workload.sessionsPerClient, plan.workload.mix.get) = (6, 0)
            (plan.workload.thinkTime, plan.workload.operations) = (.zero, 100)
            plan.workload.listingInterval = .milliseconds(100)
            return plan
        },
    ]

    /// A healthy cluster whose two clients overwrite the same keys of the type `lww` through different owners.
    static func racingPuts(_ seed: UInt64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        plan.use(.lww)
        (plan.workload.sessionsPerClient, plan.workload.doorSessions) = (2, 1_000)
        (plan.workload.keysPerType, plan.workload.skewness) = (3, 0)
        (plan.workload.thinkTime, plan.workload.returnBody) = (.milliseconds(2), 0)
        var mix = WorkloadPlan.Mix()
        (mix.get, mix.blindPut, mix.put, mix.update) = (40, 40, 0, 0)
        (mix.blindDelete, mix.delete, mix.conditional) = (0, 0, 0)
        plan.workload.mix = mix
        return plan
    }
}

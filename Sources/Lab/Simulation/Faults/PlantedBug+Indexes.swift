// Mistakes in listings, and in keeping the entries of secondary indexes.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine

extension PlantedBug {
    static let ofIndexes = [
        PlantedBug("staleEntry", .removingIndexEntries, .listings, within: 10, in: indexedPuts),
        PlantedBug("missingEntry", .addingIndexEntries, .listings, within: 10, in: indexedPuts),
        PlantedBug("laggingListing", .currentListings, .listings, within: 10) { seed in
            var plan = RunPlan(seed: seed)
            (plan.faults.kinds, plan.faults.longest) = ([.partition], .seconds(3))
            // A listing changes only when a key comes or goes, so there are many keys.
            (plan.workload.keysPerType, plan.workload.skewness) = (100, 0)
            (plan.workload.thinkTime, plan.workload.listingInterval) = (.milliseconds(50), .milliseconds(20))
            return plan
        },
    ]

    @Sendable private static func indexedPuts(_ seed: UInt64) -> RunPlan {
        var plan = racingPuts(seed)
        (plan.workload.operations, plan.workload.listingInterval) = (100, .milliseconds(100))
        return plan
    }
}

// Mistakes in keeping the entries of secondary indexes.

import CoterieHistory
import CoteriePrimitives
import CoterieReplication

extension PlantedBug {
    static let ofIndexes = [
        PlantedBug("staleEntry", .removingIndexEntries, .listings, within: 10, in: indexedPuts),
        PlantedBug("missingEntry", .addingIndexEntries, .listings, within: 10, in: indexedPuts),
    ]

    @Sendable private static func indexedPuts(_ seed: UInt64) -> RunPlan {
        var plan = racingPuts(seed)
        (plan.workload.operations, plan.workload.listingInterval) = (100, .milliseconds(100))
        return plan
    }
}

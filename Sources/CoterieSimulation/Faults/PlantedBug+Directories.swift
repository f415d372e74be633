// The mutants that runs with swapped, damaged and restored data directories must find.

import CoterieReplication

extension PlantedBug {
    static let ofDirectories = [
        PlantedBug("foreignDirectory", .storeOwner, under: .swapped, within: 10),
        PlantedBug("identityPerLostRecord", .oneIdentityPerLoss, under: .lostSegments, within: 3),
        PlantedBug("slowRestoration", .restoringLostRecords, under: .lostSegments, within: 3),
        PlantedBug("rebuildInOldRound", .roundBeforeRebuild, under: .oldCopies, within: 20),
        PlantedBug("forgottenDeletes", .clocksOfOldCopies, under: .oldCopies, within: 20),
        PlantedBug("droppedOldHints", .hintsOfOldCopies, under: .oldCopies, within: 30),
    ]
}

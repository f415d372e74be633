// The mutants that runs with swapped, damaged and restored data directories must find.

import CoterieNodeMachine

extension PlantedBug {
    static let ofDirectories = [
        PlantedBug("foreignDirectory", within: 10) { seed in
            var run = DirectoryRun(.swapped, seed: seed)
            run.refusesForeignStores = false
            return try !run.run().isEmpty
        },
        PlantedBug("identityPerLostRecord", .oneIdentityPerLoss, under: .lostSegments, within: 3),
        PlantedBug("slowRestoration", .restoringLostRecords, under: .lostSegments, within: 3),
        PlantedBug("rebuildInOldRound", .roundBeforeRebuild, under: .oldCopies, within: 20),
        PlantedBug("forgottenDeletes", .clocksOfOldCopies, under: .oldCopies, within: 20),
        PlantedBug("droppedOldHints", .hintsOfOldCopies, under: .oldCopies, within: 30),
    ]
}

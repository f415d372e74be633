// Mistakes in sharing what operators set.

import CoterieNodeMachine

extension PlantedBug {
    static let ofSettings = [
        PlantedBug("revertedProperty", within: 40) {
            try !SettingsRun(seed: $0, without: .mergingByProperty).run().violations.isEmpty
        }
    ]
}

// Mistakes of the change feed.

import CoterieNodeMachine

extension PlantedBug {
    static let ofFeeds = [
        PlantedBug("unconfirmedChange", watchingWithout: .confirmingPages, isLong: true, within: 60),
        PlantedBug("laggingFeedSource", watchingWithout: .coveringCursors, within: 60),
        PlantedBug("resumedOldCursor", watchingWithout: .refusingOldCursors, hasManyKeys: true, within: 300),
        PlantedBug("missedDelete", watchingWithout: .keepingTombstonesForFeeds, isLong: true, within: 60),
    ]

    /// A seed counts only if it passes with the rule. A long feed must also refuse no cursor.
    private init(
        _ name: String, watchingWithout omitted: OmittedRule, isLong: Bool = false, hasManyKeys: Bool = false,
        within seeds: UInt64
    ) {
        self.init(name, within: seeds) { seed in
            func fails(without omitted: OmittedRule?) throws -> Bool {
                var run = FeedRun(seed: seed, without: omitted)
                (run.isLong, run.hasManyKeys) = (isLong, hasManyKeys)
                let result = try run.run()
                return !result.violations.isEmpty || isLong && result.restarts > 0
            }
            return try fails(without: omitted) && !fails(without: nil)
        }
    }
}

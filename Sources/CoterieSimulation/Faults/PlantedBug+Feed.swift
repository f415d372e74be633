// Mistakes of the change feed.

import CoterieReplication

extension PlantedBug {
    static let ofFeeds = [
        PlantedBug("unconfirmedChange", watchingWithout: .confirmingPages, within: 300),
        PlantedBug("laggingFeedSource", watchingWithout: .coveringCursors, within: 60),
        PlantedBug("resumedOldCursor", watchingWithout: .refusingOldCursors, within: 60),
        PlantedBug("missedDelete", within: 300) { seed in
            var run = FeedRun(seed: seed, without: .keepingTombstonesForFeeds)
            run.retainedRounds = 15
            return try !run.run().violations.isEmpty
        },
    ]

    private init(_ name: String, watchingWithout omitted: OmittedRule, within seeds: UInt64) {
        self.init(name, within: seeds) { try !FeedRun(seed: $0, without: omitted).run().violations.isEmpty }
    }
}

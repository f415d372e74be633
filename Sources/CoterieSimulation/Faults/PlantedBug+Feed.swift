// Mistakes of the change feed.

import CoterieReplication

extension PlantedBug {
    static let ofFeeds = [
        PlantedBug("unconfirmedChange", watchingWithout: .confirmingPages, within: 60),
        PlantedBug("laggingFeedSource", watchingWithout: .coveringCursors, within: 60),
        PlantedBug("resumedOldCursor", watchingWithout: .refusingOldCursors, within: 60),
    ]

    private init(_ name: String, watchingWithout omitted: OmittedRules, within seeds: UInt64) {
        self.init(name, within: seeds) { try !FeedRun(seed: $0, without: omitted).run().violations.isEmpty }
    }
}

// The table of planted bugs. docs/internals/simulator.md has a row for each.

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing

extension PlantedBug {
    public static let all = [ofValues, ofTypes, ofListings, ofOrdering, ofRedis, ofSides, ofDirectories].flatMap { $0 }

    private init(
        _ canary: Canary, _ workload: WorkloadKind, _ sign: Sign = .anyViolation, within seeds: UInt64,
        in plans: @escaping Plans = RunPlan.plain()
    ) {
        self.init(canary.rawValue, workload, .canary(canary), sign, within: seeds, in: plans)
    }

    private static let ofValues: [Self] = [
        Self(.skippedFsync, .values, within: 80), Self(.droppedSibling, .values, within: 10),
        Self(.inventedAcknowledgement, .values, within: 30), Self(.forgottenRead, .values, within: 60),
        Self(.doubledWrite, .values, within: 10), Self(.forgottenHints, .values, within: 300),
        Self(.swallowedHint, .values, within: 300),
        Self(.heedlessVoter, .values, .by(.layouts), within: 60, in: RunPlan.plain { $0.changesLayouts = true }),
        Self(
            "ignoredFreeSpace", .values, .blindDisk, .by(.space), within: 10,
            in: RunPlan.plain { $0.hasSmallDisks = true }),
        Self("unrankedPut", .values, .without(.ranks), .by(.resurrection), within: 10) { seed in
            var plan = RunPlan.racingPuts(seed)
            (plan.workload.mix.delete, plan.workload.mix.blindDelete) = (30, 10)
            (plan.workload.sessionsPerClient, plan.workload.keysPerType, plan.workload.operations) = (1, 1, 500)
            return plan
        },
        Self(
            "incompleteBody", .values, .without(.ranks), .by(.regularity), within: 40, in: RunPlan.plain(of: .siblings)),
        Self("uncoveredValue", .values, .without(.deletingHidden), .by(.resurrection), within: 60) { seed in
            var plan = RunPlan.racingPuts(seed)
            (plan.workload.mix.delete, plan.workload.reusesWriteContexts, plan.workload.operations) = (30, true, 1_000)
            return plan
        },
        Self("distantAnswer", .values, .without(.localCounting), .by(.regularity), within: 20) { seed in
            var plan = RunPlan(seed: seed)
            // With three owners in the zone, a read of two can miss a write that only one of them has.
            (plan.nodes, plan.replicas, plan.zones) = (5, 5, ["a", "a", "a", "b", "b"])
            plan.network.delay = DelayPlan(least: 50_000, spread: 100_000, tailPermille: 200, tail: 20_000_000)
            (plan.workload.quorums, plan.workload.ordered) = (
                [WorkloadPlan.Quorums(r: .localQuorum, w: .localQuorum)], .off
            )
            (plan.workload.doorSessions, plan.workload.floors, plan.workload.thinkTime) = (1_000, 0, .zero)
            return plan
        },
    ]

    private static let embedded = RunPlan.plain { $0.isEmbedded = true }

    private static let ofTypes: [Self] = [
        Self(.shortProjection, .types, .by(.counters), within: 60, in: embedded), Self(.shortDelta, .types, within: 60),
        Self(.droppedNote, .types, .by(.resurrection), within: 300, in: embedded),
        Self(
            "unrecognisedRepeat", .types, .without(.recognising), .by(.counters), within: 60,
            in: RunPlan.plain(of: .counter)),
        Self("unseenRemove", .types, .without(.takingIn), .by(.sets), within: 120) { seed in
            var plan = RunPlan.plain(of: .set)(seed)
            // An update that returns its object takes in what a majority holds anyway.
            plan.workload.returnBody = 0
            return plan
        },
        // Of seeds in a row each has another embedding, and the first is that of strings.
        Self("unrankedSet", .types, .without(.ranks), .by(.resurrection), within: 40) {
            embedded($0 * UInt64(Embedding.allCases.count))
        },
    ]

    private static let ofListings: [Self] = [
        Self(.shortListing, .listings, .by(.listings), within: 20),
        Self("laggingListing", .listings, .without(.currentListings), .by(.listings), within: 10) { seed in
            var plan = RunPlan(seed: seed)
            (plan.faults.kinds, plan.faults.longest, plan.workload.ordered) = ([.partition], .seconds(3), .off)
            // A listing changes only when a key comes or goes, so there are many keys.
            (plan.workload.keysPerType, plan.workload.skewness) = (100, 0)
            (plan.workload.thinkTime, plan.workload.listingInterval) = (.milliseconds(50), .milliseconds(20))
            return plan
        },
        Self("staleEntry", .indexes, .without(.removingIndexEntries), .by(.listings), within: 10) { .indexedPuts($0) },
        Self("missingEntry", .indexes, .without(.addingIndexEntries), .by(.listings), within: 10) { .indexedPuts($0) },
        Self("hiddenTerm", .indexes, .without(.hidingTerms), .by(.listings), within: 20) { seed in
            var plan = RunPlan.indexedPuts(seed)
            // Only the last listing is compared with reads, so the last puts of a key must race.
            (plan.workload.sessionsPerClient, plan.workload.mix.get, plan.workload.thinkTime) = (6, 0, .zero)
            return plan
        },
        Self("laggingCount", .counts, .without(.currentListings), .by(.listings, saying: "counts"), within: 40) {
            .alone(.counts, $0)
        },
        Self("laggingFlush", .counts, .without(.currentListings), .by(.listings, saying: "flush"), within: 60) {
            .alone(.counts, $0)
        },
        Self("unlistedKey", .counts, .without(.currentListings), .by(.listings, saying: "list"), within: 20) {
            .alone(.counts, $0)
        },
    ]

    /// The rules whose absence random runs find soon, each under its own name. Each rule also has a directed schedule.
    private static let ofOrdering: [Self] = [
        without(.promises, within: 100), without(.keepingApart, within: 20), without(.orderedIdentity, within: 300),
        without(.aheadTest, within: 200), without(.durableVotes, within: 1000), without(.confirmingReads, within: 1000),
        without(.adopting, within: 600), without(.openingBatch, within: 100), without(.waitingReads, within: 400),
        without(.rememberingAnswers, within: 20), without(.ballotEpochs, changesLayouts: true, within: 600),
        without(.copyingAcceptor, changesLayouts: true, within: 300),
        without(.undoingProcedures, .transactions, within: 20),
        without(.retestingNewKeys, .pages, within: 100),
    ]

    private static func without(
        _ rule: OmittedRule, _ workload: WorkloadKind = .commands, changesLayouts: Bool = false, within seeds: UInt64
    ) -> Self {
        Self("\(rule)", workload, .without(rule), .anyFailure, within: seeds) { seed in
            var options = SimulationRun.Options()
            (options.isOrdered, options.hasTransactions) = (true, workload != .commands)
            (options.changesLayouts, options.drawsSides) = (changesLayouts, false)
            return RunPlan(seed: seed, options: options)
        }
    }

    private static let ofRedis: [Self] = [
        Self("keptField", .hashes, .without(.undoingProcedures), .by(.linearizability), within: 20) {
            .alone(.hashes, $0)
        },
        Self(.repeatedScript, .scripts, .by(.linearizability), within: 40) { .alone(.scripts, $0) },
        Self(.lostWakeUp, .blockingPops, .stuck(.unserved), within: 10) { .alone(.blockingPops, $0) },
        Self(.overtakingPush, .pipelines, .by(.pipelines), within: 60) { .alone(.pipelines, $0) },
        Self(.overtakingCommand, .pipelines, .by(.pipelines), within: 200) { .alone(.pipelines, $0) },
    ]

    private static let ofFeed = Sign { Sign.by(.feed).isShown($0) || Sign.stuck(.unwatched).isShown($0) }

    private static let ofSides: [Self] = [
        Self("returningLoser", .lateWrites, .without(.keepingRemovedRanks), .by(.ranks), within: 20) {
            .alone(.lateWrites, $0)
        },
        Self("inheritedTTL", .expiry, .without(.droppingOrphanedTTLs), .by(.expiry), within: 10) { .expiring($0) },
        Self("outlivedTTL", .expiry, .without(.markingAdditions), .by(.expiry), within: 60) { .expiring($0) },
        Self("trustedClock", .expiry, .without(.agreeingOnTime), .by(.expiry), within: 60) { .expiring($0) },
        Self("unconfirmedChange", .feed, .without(.confirmingPages), ofFeed, within: 60) {
            .watched($0, rounds: Watchers.longFeed)
        },
        Self("laggingFeedSource", .feed, .without(.coveringCursors), ofFeed, within: 60) { .drawn(with: .feed, $0) },
        Self("resumedOldCursor", .feed, .without(.refusingOldCursors), ofFeed, within: 300) { .watched($0, rounds: 3) },
        Self("missedDelete", .feed, .without(.keepingTombstonesForFeeds), ofFeed, within: 60) {
            .watched($0, rounds: Watchers.longFeed)
        },
        Self("earlyRetirement", .retirement, .without(.restOfMarks), .by(.retirement), within: 60) { .retiring($0) },
        Self("revertedProperty", .settings, .without(.mergingByProperty), .by(.settings), within: 40) {
            .alone(.settings, $0)
        },
        Self("mintersZone", .zones, .without(.askersZone), .by(.zones, saying: "counted"), within: 3) {
            .inTwoZones($0)
        },
        Self("distantMinter", .zones, .without(.preferringZone), .by(.zones, saying: "left"), within: 3) {
            .inTwoZones($0)
        },
    ]

    private static let ofDirectories: [Self] = [
        Self(.foreignDirectory, .directories, .by(.directories, saying: "absent"), within: 30) {
            .telling(.swapped, $0)
        },
        under(.lostSegments, "identityPerLostRecord", .oneIdentityPerLoss, within: 3),
        under(.lostSegments, "slowRestoration", .restoringLostRecords, within: 3),
        under(.oldCopies, "rebuildInOldRound", .roundBeforeRebuild, within: 20),
        under(.oldCopies, "forgottenDeletes", .clocksOfOldCopies, within: 20),
        under(.oldCopies, "droppedOldHints", .hintsOfOldCopies, within: 30),
    ]

    private static func under(_ story: DirectoryStory, _ name: String, _ rule: OmittedRule, within seeds: UInt64)
        -> Self
    {
        Self(name, .directories, .without(rule), .by(.directories), within: seeds) { .telling(story, $0) }
    }
}

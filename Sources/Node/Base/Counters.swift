// What a node counts, since its start.

import CoterieWire

/// Counters of one node; they only grow.
public struct Counters: Equatable, Sendable {
    public var gets = 0
    public var puts = 0
    public var deletes = 0
    /// Operations on keys of replicated types. `repeatedUpdates`: those that had already been applied.
    public var updates = 0
    public var repeatedUpdates = 0
    /// Updates that first read and merged what their clients had seen.
    public var updatesBehind = 0
    /// Updates that read a majority first, since this owner may have missed writes.
    public var updatesCatchingUp = 0
    /// Updates that were repeated at another owner after the first owner was lost.
    public var updatesElsewhere = 0
    /// Steps of folding objects that grow with their operations.
    public var folds = 0
    /// Removals of expired keys that were begun.
    public var endings = 0
    /// Requests to other owners for something that an update needs (`TypeDemand`).
    public var demands = 0
    /// Ordered commands that this node has answered as a holder, and the batches that it has had chosen.
    public var orderedCommands = 0
    public var orderedBatches = 0
    /// Batches that were run again because another owner held more than their base.
    public var withdrawnBatches = 0
    /// Those of them that had to be tested again, because of a procedure.
    public var retestedBatches = 0
    /// Runs of procedures that were given up to wait for the disk.
    public var stalledProcedures = 0
    /// Commands that were begun in order to remove pages that a key has given up.
    public var pageCollections = 0
    /// Polls of change feeds that this node has carried, and records that it has read for anyone's.
    public var feedPolls = 0
    public var feedReads = 0
    /// Takeovers of groups that this node has begun. `adoptedBatches`, `droppedBatches`: the unapplied batches that they found.
    public var groupTakeovers = 0
    public var adoptedBatches = 0
    public var droppedBatches = 0
    /// Batches that were adopted although only a lost owner knew whether they had missed a plain write.
    public var blindAdoptions = 0
    /// Stores that were sent in a batch of several. `storeBatches`: batches received from other coordinators.
    public var batchedWrites = 0
    public var storeBatches = 0
    /// Failed requests that this node coordinated, by code.
    public var failures: [ErrorCode: Int] = [:]
    /// Failures whose outcome is unknown.
    public var unknown = 0
    /// Writes forwarded to an owner.
    public var forwarded = 0
    /// Retries answered from the deduplication cache.
    public var replayed = 0
    /// Repairs of replicas that a read found stale, including the local one.
    public var readRepairs = 0
    /// Repairs that the budget for background work left to later reads.
    public var readRepairsSkipped = 0
    /// Writes of large objects that arrived as events alone: applied, lacking their base, or giving another object than at their minter.
    /// `wholesSent`: objects that this node then had to send whole.
    public var eventsTaken = 0
    public var eventsLacking = 0
    public var eventsDiffering = 0
    public var wholesSent = 0
    /// Messages served for other coordinators.
    public var stores = 0
    public var fetches = 0
    /// Fetches answered `same`.
    public var digestHits = 0
    /// Reads whose digest all answering owners confirmed.
    public var confirmedReads = 0
    /// Reads answered from a projection. `projectionMismatches`: those repeated with whole objects because the replicas differed.
    public var projectedReads = 0
    public var projectionMismatches = 0
    /// Reads whose answer rests on a delta.
    public var deltaReads = 0
    /// Reads at a non-owner that built on its last read.
    public var repeatedReads = 0
    /// Requests and fetches that were dropped unserved because their time was up.
    public var expired = 0
    /// How often background work waited for its budget. `backgroundCuts`: how often slow requests cut the budget.
    public var backgroundWaits = 0
    public var backgroundCuts = 0
    /// Messages refused for an older epoch.
    public var staleEpochs = 0
    /// Values of the type `lww` that lost: replaced by a put that had not seen them, or hidden behind a later one.
    public var discardedSiblings = 0
    /// Writes that left a key with more siblings than `warnSiblings`.
    public var siblingWarnings = 0
    /// Identities taken after a loss of state.
    public var renewals = 0
    /// Records found corrupt.
    public var faults = 0
    public var causalityFaults = 0
    /// Anti-entropy: adverts and pulls sent.
    public var adverts = 0
    public var pulls = 0
    /// Objects offered to owners that lacked their events, and objects taken from other owners' offers.
    public var offersMade = 0
    public var offersTaken = 0
    /// Events that the dot index dropped for lack of room, although an owner may lack them.
    public var forgottenEarly = 0
    /// Records read by the scrub, ranges compared with another owner, and keys found in different states.
    public var scrubbedKeys = 0
    public var comparedRanges = 0
    public var differingKeys = 0
    /// Records read for listings and index queries.
    public var listedRecords = 0
    /// Keys of an earlier release that were indexed in the background, and records of index entries that the scrub has mended.
    public var indexedKeys = 0
    public var mendedIndexEntries = 0
    /// Rounds reached, tombstones reclaimed, and live events dropped with an adopted clock.
    public var rounds = 0
    public var reclaimed = 0
    public var dropped = 0
    /// Objects and bytes received for slots that this node takes over. `leftoversRemoved`: keys removed from its former partitions.
    public var takenOver = 0
    public var bytesTakenOver = 0
    public var leftoversRemoved = 0
    /// Objects refused because they left a store too many rounds ago.
    public var tooOld = 0

    /// Writes that this node minted as a fallback. `fallbackReads`: reads that counted a hint.
    public var fallbackWrites = 0
    public var fallbackReads = 0
    /// Reads that asked further owners because the first were late.
    public var hedgedReads = 0
    /// Objects taken as hints, hints delivered, and hints not taken because the quota was used up.
    public var hintsKept = 0
    public var hintsDelivered = 0
    public var hintsDropped = 0
    /// Hints of large objects that this coordinator left to a later hint.
    public var hintsPutOff = 0
    /// Refusals of hints by their targets. `hintsLost`: hints whose record was lost.
    public var hintsRefused = 0
    public var hintsLost = 0

    public init() {}

    /// The counters by their stable names in `/stats`.
    public var named: [(name: String, value: Int)] {
        [
            ("gets", gets), ("puts", puts), ("deletes", deletes), ("updates", updates),
            ("repeated_updates", repeatedUpdates), ("updates_behind", updatesBehind),
            ("updates_catching_up", updatesCatchingUp),
            ("updates_elsewhere", updatesElsewhere), ("folds", folds), ("endings", endings), ("demands", demands),
            ("ordered_commands", orderedCommands), ("ordered_batches", orderedBatches),
            ("withdrawn_batches", withdrawnBatches), ("group_takeovers", groupTakeovers),
            ("retested_batches", retestedBatches), ("stalled_procedures", stalledProcedures),
            ("page_collections", pageCollections), ("feed_polls", feedPolls), ("feed_reads", feedReads),
            ("adopted_batches", adoptedBatches), ("dropped_batches", droppedBatches),
            ("batched_writes", batchedWrites), ("store_batches", storeBatches), ("unknown", unknown),
            ("events_taken", eventsTaken), ("events_lacking", eventsLacking), ("events_differing", eventsDiffering),
            ("wholes_sent", wholesSent),
            ("forwarded", forwarded),
            ("replayed", replayed), ("expired", expired), ("background_waits", backgroundWaits),
            ("background_cuts", backgroundCuts), ("read_repairs", readRepairs),
            ("read_repairs_skipped", readRepairsSkipped),
            ("stores", stores), ("fetches", fetches), ("digest_hits", digestHits), ("confirmed_reads", confirmedReads),
            ("projected_reads", projectedReads), ("projection_mismatches", projectionMismatches),
            ("delta_reads", deltaReads), ("repeated_reads", repeatedReads),
            ("stale_epochs", staleEpochs),
            ("discarded_siblings", discardedSiblings), ("sibling_warnings", siblingWarnings),
            ("identity_renewals", renewals), ("corrupt_records", faults), ("causality_faults", causalityFaults),
            ("adverts", adverts), ("pulls", pulls), ("offers_made", offersMade), ("offers_taken", offersTaken),
            ("forgotten_early", forgottenEarly),
            ("scrubbed_keys", scrubbedKeys), ("compared_ranges", comparedRanges), ("differing_keys", differingKeys),
            ("listed_records", listedRecords), ("indexed_keys", indexedKeys),
            ("mended_index_entries", mendedIndexEntries),
            ("rounds", rounds), ("markers_reclaimed", reclaimed),
            ("dropped_on_adoption", dropped), ("too_old", tooOld),
            ("objects_taken_over", takenOver), ("bytes_taken_over", bytesTakenOver),
            ("leftovers_removed", leftoversRemoved),
            ("fallback_writes", fallbackWrites), ("fallback_reads", fallbackReads),
            ("hedged_reads", hedgedReads), ("hints_kept", hintsKept),
            ("hints_delivered", hintsDelivered),
            ("hints_dropped", hintsDropped), ("hints_refused", hintsRefused), ("hints_lost", hintsLost),
            ("hints_put_off", hintsPutOff),
        ]
            + ErrorCode.allCases.compactMap { code in failures[code].map { ("failed_\(code)", $0) } }
    }
}

// Design rules that tests switch off one at a time, to show that a schedule or a checker notices. Each comment describes the resulting bug.
// A bug that a test can plant from outside the node gets no switch (docs/internals/simulator.md).

import CoterieTypes

/// A rule that a mutant goes without. No setting names one.
///
/// A node omits one rule at most. In production it omits none, so each test of a switch compares one byte with nil.
public enum OmittedRule: Hashable, Sendable, CaseIterable {
    // MARK: Replication (Rules, section 4, unless another is named)

    /// Rule 1: a node keeps its store's first identity, and continues the counters that the store knows (INV 1).
    case incarnation
    /// Rule 1: an identity outlives the loss of what was minted under it (INV 2).
    case renewal
    /// Rule 2: a write uses what was read from disk, although the key was written meanwhile.
    case reloading
    /// Rule 4: all events up to those that an object names are handled with it.
    case namedEvents
    /// Rule 5: an object is accepted although it shows that the local record has regressed.
    case regression
    /// Rule 6: a clock is advertised before it is durable.
    case durableClock
    /// Rule 6: events are offered and accepted with an object that neither holds nor covers them.
    case provenEvents
    /// Rule 7: an event is forgotten, and taken to be everywhere, as soon as one other owner has it.
    case forgetting
    /// Rule 9: a tombstone is removed as soon as all owners have its events.
    case rest
    /// Rule 9: a tombstone is removed although its key has changed (INV 14).
    case exactState
    /// Rule 10: a tombstone is stored where nothing is left of its key.
    case absence
    /// Rule 13: a fallback goes on minting under an identity of which a hint was delivered.
    case fallbackIdentity
    /// Rule 15: a marked entry leaves its context before every owner has the mark.
    case restOfMarks
    /// Rule 16: a rebuild keeps values that its source has handled and no longer has.
    case dropping
    /// Section 7, rule 3: reads ask a slot's successor before it has everything.
    case readsFromOwners
    /// Section 7, rule 5: a new owner acknowledges although the former one may not have learnt the version.
    case fences
    /// Section 7, rule 2: the successor adopts the source's clock of the scan's end.
    case startClock
    /// Section 7, rule 3: a slot is said to be taken over, and recorded as such, before that is durable.
    case durableFlag
    /// Section 7, rule 7: a listing continues at the node where it began, whatever that node owns by then.
    case listingsOfOwners
    /// An owner answers a listing although it may lack a write that a majority has acknowledged.
    case currentListings
    /// Section 8: an owner ignores an update's operation id (INV 11).
    case recognising
    /// Section 8: an update acts on what its owner holds, although its client saw more (INV 8).
    case takingIn
    /// Section 8: a minter handles only the first dot of an event.
    case wholeRuns
    /// Section 8: an event without its object is applied although its base is missing (INV 12).
    case base
    /// Section 5: requests that nobody waits for any more are served.
    case shedding
    /// Section 5: background work keeps its full rate while requests are slow (INV 30).
    case yielding

    // MARK: Layouts

    /// Voters that have lost their votes together wait for each other, although all members are there.
    case regainingVotes
    /// A layout is forced after one survey, although a voter may have regained its vote during it.
    case secondSurvey
    /// A move goes on copying from an owner that is declared lost.
    case sourcesAfterLoss

    // MARK: Data directories

    /// Each lost record costs a new identity.
    case oneIdentityPerLoss
    /// Lost records come back only with reads and the scrub.
    case restoringLostRecords
    /// An old copy begins its rebuild in its old round, and so takes what another old copy still vouches for.
    case roundBeforeRebuild
    /// An old copy gives up its clocks, and with them the evidence of the deletes that it has seen.
    case clocksOfOldCopies
    /// An old copy drops its hints, also those that it has taken since it was restored.
    case hintsOfOldCopies
    /// A lost record is replaced under the same identity, although the other owners have lost records too.
    case renewalAfterSharedLoss

    // MARK: Expiry

    /// A TTL that was left without content applies to the next key of that name.
    case droppingOrphanedTTLs
    /// An addition outlives an expiry that has not seen it.
    case markingAdditions
    /// A node expires keys by its own clock before it has compared that with the others'.
    case agreeingOnTime

    // MARK: Ranks

    /// An assignment is minted over what its owner happens to hold, and claims to be ranked.
    case ranks
    /// A delete leaves the values that the deleted one hid.
    case deletingHidden
    /// A delete or an expiry leaves no rank, so a value that had lost and arrives later is shown.
    case keepingRemovedRanks
    /// An index query finds the terms of hidden values.
    case hidingTerms

    // MARK: Dropped bucket types

    /// Section 11, rule 2: a value of a dropped bucket type that arrives late is stored.
    case emptyingArrivals
    /// Section 11, rule 4: the name of a dropped bucket type is freed at once.
    case restOfDroppedTypes
    /// Section 11, rule 3: a member advances its round although it has values of a dropped bucket type.
    case roundsAwaitPurge

    // MARK: Ordered commands (Rules, section 10)

    /// Rule 3: an owner accepts under a lower ballot than it has promised.
    case promises
    /// Rule 4: a holder applies its batch before the batch is chosen.
    case keepingApart
    /// Rule 4: ordered commands mint under the owner's plain identity.
    case orderedIdentity
    /// Rule 5: an owner accepts a batch whose base it lacks.
    case writeBack
    /// Rule 5: an owner accepts a batch although it holds more than the base.
    case aheadTest
    /// Rule 5: an owner answers before its promise or acceptance is durable.
    case durableVotes
    /// Rule 7: a withdrawn batch is tested again each time, so plain writers starve it.
    case exemptRetry
    /// Rule 8: a holder answers commands that write nothing without asking anybody.
    case confirmingReads
    /// Rule 8: an empty batch behind a withdrawn one is not recorded.
    case buryingWithdrawn
    /// Rule 9: an owner accepts a batch without the writes of its predecessor.
    case carryingPredecessor
    /// Rule 9: an owner lets go of an unapplied batch without reading its keys at a majority.
    case readingBeforeRelease
    /// Rule 10: a takeover drops the unapplied batch that it finds.
    case adopting
    /// Rule 10: a new holder answers before a recorded batch of its own is chosen.
    case openingBatch
    /// Rule 11: a takeover adopts a batch that has missed an ordered write.
    case droppingAfterOrdered
    /// Rule 11: a takeover adopts a batch that has missed a plain write, without counting who holds the batch.
    case countingHolders
    /// Rule 12: a majority read does not wait for an unapplied batch.
    case waitingReads
    /// Rule 13: an ordered assignment ranks by the clock.
    case orderedRank
    /// Rule 14: an ordered command ignores its operation id.
    case rememberingAnswers
    /// Rule 15: an owner takes part in ballots of an older epoch.
    case ballotEpochs
    /// Rule 15: a moving slot accepts when its owner has.
    case acceptingSuccessor
    /// Rule 15: a scan does not carry the owner's acceptor record.
    case copyingAcceptor
    /// Rule 15: a new owner accepts although the former one may not have learnt the version.
    case fencedVotes
    /// Rule 16: an owner that has lost its acceptor record takes part as if it had never had one.
    case restoringAcceptors
    /// Rule 16: such an owner returns when a majority has answered.
    case restoringFromAll
    /// Rule 16: a group takes commands again although most of its owners had lost their records, and no operator has accepted that.
    case suspending
    /// Rule 17: an unapplied batch holds up no round.
    case holdingRounds
    /// Rule 18: expired keys are removed by plain writes.
    case orderedExpiry
    /// Rule 7: a withdrawn command of several keys is not tested again, and may see a plain write without an earlier one.
    case retestingSeveralKeys
    /// Rule 7: a withdrawn command is not tested again although it has come to keys that no majority has read.
    case retestingNewKeys
    /// Rule 4: a procedure that fails keeps the changes that it has made so far.
    case undoingProcedures

    // MARK: Secondary indexes

    /// A write leaves the index entries of the values that it replaces.
    case removingIndexEntries
    /// A write to a key that has index entries adds none.
    case addingIndexEntries

    // MARK: The change feed (docs/internals/change-feed.md)

    /// Tombstones of a watched bucket go as soon as any other.
    case keepingTombstonesForFeeds
    /// A page of changes is reported before a majority has it.
    case confirmingPages
    /// An owner answers for a cursor that is ahead of it.
    case coveringCursors
    /// A cursor of any age is resumed.
    case refusingOldCursors

    // MARK: Operators' settings (docs/internals/architecture.md)

    /// A change of one property also sets all others, to what its node knows of them.
    case mergingByProperty
    /// A change is stamped without asking the voters what they have acknowledged.
    case readingSettingsFirst

    // MARK: Zones

    /// Answers from other zones count towards a local quorum.
    case localCounting
    /// A forwarded write is counted in its minter's zone instead of its asker's.
    case askersZone
    /// Reads and forwarded writes choose among the owners without regard to zones.
    case preferringZone
}

extension ExpiryRules {
    /// All rules but the omitted one.
    package init(omitting omitted: OmittedRule?) {
        self.init()
        dropsOrphanedTTL = omitted != .droppingOrphanedTTLs
        marksAdditions = omitted != .markingAdditions
    }
}

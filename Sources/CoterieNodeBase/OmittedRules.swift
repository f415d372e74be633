// Design rules that tests switch off one at a time, to show that a schedule or a checker notices. Each comment describes the resulting bug.
// A bug that a test can plant from outside the node gets no switch (docs/internals/simulator.md).

import CoterieTypes

/// Rules that are switched off; those without a section are of section 4. Empty except in tests: no setting names it.
public struct OmittedRules: OptionSet, Hashable, Sendable {
    public let rawValue: UInt128

    public init(rawValue: UInt128) { self.rawValue = rawValue }

    /// Rule 1: a node keeps its store's first identity, and continues the counters that the store knows (INV 1).
    public static let incarnation = OmittedRules(rawValue: 1 << 8)
    /// Rule 1: an identity outlives the loss of what was minted under it (INV 2).
    public static let renewal = OmittedRules(rawValue: 1 << 9)
    /// Rule 2: a write uses what was read from disk, although the key was written meanwhile.
    public static let reloading = OmittedRules(rawValue: 1 << 10)
    /// Rule 4: all events up to those that an object names are handled with it.
    public static let namedEvents = OmittedRules(rawValue: 1 << 12)
    /// Rule 5: an object is accepted although it shows that the local record has regressed.
    public static let regression = OmittedRules(rawValue: 1 << 13)
    /// Rule 6: a clock is advertised before it is durable.
    public static let durableClock = OmittedRules(rawValue: 1 << 14)
    /// Rule 6: events are offered and accepted with an object that neither holds nor covers them.
    public static let provenEvents = OmittedRules(rawValue: 1 << 15)
    /// Rule 7: an event is forgotten, and taken to be everywhere, as soon as one other owner has it.
    public static let forgetting = OmittedRules(rawValue: 1)
    /// Rule 9: a tombstone is removed as soon as all owners have its events.
    public static let rest = OmittedRules(rawValue: 4)
    /// Rule 9: a tombstone is removed although its key has changed (INV 14).
    public static let exactState = OmittedRules(rawValue: 8)
    /// Rule 10: a tombstone is stored where nothing is left of its key.
    public static let absence = OmittedRules(rawValue: 16)
    /// Rule 13: a fallback goes on minting under an identity of which a hint was delivered.
    public static let fallbackIdentity = OmittedRules(rawValue: 1 << 18)
    /// Rule 15: a marked entry leaves its context before every owner has the mark.
    public static let restOfMarks = OmittedRules(rawValue: 1 << 111)
    /// Rule 16: a rebuild keeps values that its source has handled and no longer has.
    public static let dropping = OmittedRules(rawValue: 32)
    /// Section 7, rule 3: reads ask a slot's successor before it has everything.
    public static let readsFromOwners = OmittedRules(rawValue: 1 << 24)
    /// Section 7, rule 5: a new owner acknowledges although the former one may not have learnt the version.
    public static let fences = OmittedRules(rawValue: 1 << 25)
    /// Section 7, rule 2: the successor adopts the source's clock of the scan's end.
    public static let startClock = OmittedRules(rawValue: 1 << 26)
    /// Section 7, rule 3: a slot is said to be taken over, and recorded as such, before that is durable.
    public static let durableFlag = OmittedRules(rawValue: 1 << 27)
    /// Section 7, rule 7: a listing continues at the node where it began, whatever that node owns by then.
    public static let listingsOfOwners = OmittedRules(rawValue: 1 << 31)
    /// Section 8: an owner ignores an update's operation id (INV 11).
    public static let recognising = OmittedRules(rawValue: 1 << 20)
    /// Section 8: an update acts on what its owner holds, although its client saw more (INV 8).
    public static let takingIn = OmittedRules(rawValue: 1 << 21)
    /// Section 8: a minter handles only the first dot of an event.
    public static let wholeRuns = OmittedRules(rawValue: 1 << 22)
    /// Section 8: an event without its object is applied although its base is missing (INV 12).
    public static let base = OmittedRules(rawValue: 1 << 30)
    /// Section 5: requests that nobody waits for any more are served.
    public static let shedding = OmittedRules(rawValue: 64)
    /// Section 5: background work keeps its full rate while requests are slow (INV 30).
    public static let yielding = OmittedRules(rawValue: 128)

    /// Voters that have lost their votes together wait for each other, although all members are there.
    public static let regainingVotes = OmittedRules(rawValue: 1 << 58)
    /// A layout is forced after one survey, although a voter may have regained its vote during it.
    public static let secondSurvey = OmittedRules(rawValue: 1 << 59)
    /// A move goes on copying from an owner that is declared lost.
    public static let sourcesAfterLoss = OmittedRules(rawValue: 1 << 60)

    /// Each lost record costs a new identity.
    public static let oneIdentityPerLoss = OmittedRules(rawValue: 1 << 53)
    /// Lost records come back only with reads and the scrub.
    public static let restoringLostRecords = OmittedRules(rawValue: 1 << 54)
    /// An old copy begins its rebuild in its old round, and so takes what another old copy still vouches for.
    public static let roundBeforeRebuild = OmittedRules(rawValue: 1 << 55)
    /// An old copy gives up its clocks, and with them the evidence of the deletes that it has seen.
    public static let clocksOfOldCopies = OmittedRules(rawValue: 1 << 56)
    /// An old copy drops its hints, also those that it has taken since it was restored.
    public static let hintsOfOldCopies = OmittedRules(rawValue: 1 << 57)

    /// A TTL that was left without content applies to the next key of that name.
    public static let droppingOrphanedTTLs = OmittedRules(rawValue: 1 << 40)
    /// An addition outlives an expiry that has not seen it.
    public static let markingAdditions = OmittedRules(rawValue: 1 << 41)
    /// A node expires keys by its own clock before it has compared that with the others'.
    public static let agreeingOnTime = OmittedRules(rawValue: 1 << 42)

    /// An assignment is minted over what its owner happens to hold, and claims to be ranked.
    public static let ranks = OmittedRules(rawValue: 1 << 32)
    /// A delete leaves the values that the deleted one hid.
    public static let deletingHidden = OmittedRules(rawValue: 1 << 33)
    /// An index query finds the terms of hidden values.
    public static let hidingTerms = OmittedRules(rawValue: 1 << 34)

    /// A lost record is replaced under the same identity, although the other owners have lost records too.
    public static let renewalAfterSharedLoss = OmittedRules(rawValue: 1 << 61)

    /// Section 11, rule 2: a value of a dropped bucket type that arrives late is stored.
    public static let emptyingArrivals = OmittedRules(rawValue: 1 << 100)
    /// Section 11, rule 4: the name of a dropped bucket type is freed at once.
    public static let restOfDroppedTypes = OmittedRules(rawValue: 1 << 101)
    /// Section 11, rule 3: a member advances its round although it has values of a dropped bucket type.
    public static let roundsAwaitPurge = OmittedRules(rawValue: 1 << 102)
}

extension ExpiryRules {
    /// All rules but the omitted ones.
    package init(omitting omitted: OmittedRules) {
        self.init()
        dropsOrphanedTTL = !omitted.contains(.droppingOrphanedTTLs)
        marksAdditions = !omitted.contains(.markingAdditions)
    }
}

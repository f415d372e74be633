// The rules of ordered commands that tests switch off (design, section 10). Each comment describes the resulting bug.

extension OmittedRules {
    /// Rule 3: an owner accepts under a lower ballot than it has promised.
    public static let promises = OmittedRules(rawValue: 1 << 64)
    /// Rule 4: a holder applies its batch before the batch is chosen.
    public static let keepingApart = OmittedRules(rawValue: 1 << 65)
    /// Rule 4: ordered commands mint under the owner's plain identity.
    public static let orderedIdentity = OmittedRules(rawValue: 1 << 66)
    /// Rule 5: an owner accepts a batch whose base it lacks.
    public static let writeBack = OmittedRules(rawValue: 1 << 67)
    /// Rule 5: an owner accepts a batch although it holds more than the base.
    public static let aheadTest = OmittedRules(rawValue: 1 << 68)
    /// Rule 5: an owner answers before its promise or acceptance is durable.
    public static let durableVotes = OmittedRules(rawValue: 1 << 69)
    /// Rule 7: a withdrawn batch is tested again each time, so plain writers starve it.
    public static let exemptRetry = OmittedRules(rawValue: 1 << 70)
    /// Rule 8: a holder answers commands that write nothing without asking anybody.
    public static let confirmingReads = OmittedRules(rawValue: 1 << 71)
    /// Rule 8: an empty batch behind a withdrawn one is not recorded.
    public static let buryingWithdrawn = OmittedRules(rawValue: 1 << 72)
    /// Rule 9: an owner accepts a batch without the writes of its predecessor.
    public static let carryingPredecessor = OmittedRules(rawValue: 1 << 73)
    /// Rule 9: an owner lets go of an unapplied batch without reading its keys at a majority.
    public static let readingBeforeRelease = OmittedRules(rawValue: 1 << 74)
    /// Rule 10: a takeover drops the unapplied batch that it finds.
    public static let adopting = OmittedRules(rawValue: 1 << 75)
    /// Rule 10: a new holder answers before a recorded batch of its own is chosen.
    public static let openingBatch = OmittedRules(rawValue: 1 << 76)
    /// Rule 11: a takeover adopts a batch that has missed an ordered write.
    public static let droppingAfterOrdered = OmittedRules(rawValue: 1 << 77)
    /// Rule 11: a takeover adopts a batch that has missed a plain write, without counting who holds the batch.
    public static let countingHolders = OmittedRules(rawValue: 1 << 78)
    /// Rule 12: a majority read does not wait for an unapplied batch.
    public static let waitingReads = OmittedRules(rawValue: 1 << 79)
    /// Rule 13: an ordered assignment ranks by the clock.
    public static let orderedRank = OmittedRules(rawValue: 1 << 80)
    /// Rule 14: an ordered command ignores its operation id.
    public static let rememberingAnswers = OmittedRules(rawValue: 1 << 81)
    /// Rule 15: an owner takes part in ballots of an older epoch.
    public static let ballotEpochs = OmittedRules(rawValue: 1 << 82)
    /// Rule 15: a moving slot accepts when its owner has.
    public static let acceptingSuccessor = OmittedRules(rawValue: 1 << 83)
    /// Rule 15: a scan does not carry the owner's acceptor record.
    public static let copyingAcceptor = OmittedRules(rawValue: 1 << 84)
    /// Rule 15: a new owner accepts although the former one may not have learnt the version.
    public static let fencedVotes = OmittedRules(rawValue: 1 << 85)
    /// Rule 16: an owner that has lost its acceptor record takes part as if it had never had one.
    public static let restoringAcceptors = OmittedRules(rawValue: 1 << 86)
    /// Rule 16: such an owner returns when a majority has answered.
    public static let restoringFromAll = OmittedRules(rawValue: 1 << 87)
    /// Rule 17: an unapplied batch holds up no round.
    public static let holdingRounds = OmittedRules(rawValue: 1 << 88)
    /// Rule 18: expired keys are removed by plain writes.
    public static let orderedExpiry = OmittedRules(rawValue: 1 << 89)
    /// Rule 7: a withdrawn command of several keys is not tested again, and may see a plain write without an earlier one.
    public static let retestingSeveralKeys = OmittedRules(rawValue: 1 << 90)
    /// Rule 7: a withdrawn command is not tested again although it has come to keys that no majority has read.
    public static let retestingNewKeys = OmittedRules(rawValue: 1 << 91)
    /// Rule 4: a procedure that fails keeps the changes that it has made so far.
    public static let undoingProcedures = OmittedRules(rawValue: 1 << 92)
}

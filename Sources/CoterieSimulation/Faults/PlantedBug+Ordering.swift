// The rules of ordered commands that a run can go without.

import CoterieHistory
import CoterieReplication

/// A rule of `OmittedRules+Ordering.swift`, by its name there.
public struct OrderingRule: Hashable, Sendable {
    public let name: String
    let rule: OmittedRules

    private init(_ name: String, _ rule: OmittedRules) { (self.name, self.rule) = (name, rule) }

    public static let all = [
        Self("promises", .promises), Self("keepingApart", .keepingApart), Self("orderedIdentity", .orderedIdentity),
        Self("writeBack", .writeBack), Self("aheadTest", .aheadTest), Self("durableVotes", .durableVotes),
        Self("exemptRetry", .exemptRetry), Self("confirmingReads", .confirmingReads),
        Self("buryingWithdrawn", .buryingWithdrawn), Self("carryingPredecessor", .carryingPredecessor),
        Self("readingBeforeRelease", .readingBeforeRelease), Self("adopting", .adopting),
        Self("openingBatch", .openingBatch), Self("droppingAfterOrdered", .droppingAfterOrdered),
        Self("countingHolders", .countingHolders), Self("waitingReads", .waitingReads),
        Self("orderedRank", .orderedRank), Self("rememberingAnswers", .rememberingAnswers),
        Self("ballotEpochs", .ballotEpochs), Self("acceptingSuccessor", .acceptingSuccessor),
        Self("copyingAcceptor", .copyingAcceptor), Self("fencedVotes", .fencedVotes),
        Self("restoringAcceptors", .restoringAcceptors), Self("restoringFromAll", .restoringFromAll),
        Self("holdingRounds", .holdingRounds), Self("orderedExpiry", .orderedExpiry),
    ]
}

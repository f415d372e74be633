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
        Self("retestingSeveralKeys", .retestingSeveralKeys), Self("retestingNewKeys", .retestingNewKeys),
        Self("undoingProcedures", .undoingProcedures),
    ]
}

extension PlantedBug {
    /// The rules whose absence random runs find soon. Each rule also has a directed schedule.
    static let ofOrdering = [
        without(.promises, within: 100),
        without(.keepingApart, within: 20),
        without(.orderedIdentity, within: 300),
        without(.aheadTest, within: 200),
        without(.durableVotes, within: 1000),
        without(.confirmingReads, within: 1000),
        without(.adopting, within: 100),
        without(.openingBatch, within: 100),
        without(.waitingReads, within: 400),
        without(.rememberingAnswers, within: 20),
        without(.ballotEpochs, changesLayouts: true, within: 600),
        without(.copyingAcceptor, changesLayouts: true, within: 300),
        without(.undoingProcedures, hasTransactions: true, within: 20),
        without(.retestingNewKeys, hasTransactions: true, within: 100),
    ]

    private static func without(
        _ rule: OmittedRules, changesLayouts: Bool = false, hasTransactions: Bool = false, within seeds: UInt64
    ) -> PlantedBug {
        guard let omitted = OrderingRule.all.first(where: { $0.rule == rule }) else {
            preconditionFailure("\(rule) is no rule of ordered commands")
        }
        return PlantedBug(omitted.name, within: seeds) { seed in
            var options = SimulationRun.Options()
            (options.isOrdered, options.omitted, options.changesLayouts) = (true, omitted, changesLayouts)
            options.hasTransactions = hasTransactions
            return try SimulationRun(seed: seed, options: options).run().outcome.isFailure
        }
    }
}

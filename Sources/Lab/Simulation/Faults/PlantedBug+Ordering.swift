// Mistakes of ordered commands, each named after the rule that it leaves out.

import CoterieHistory
import CoterieNodeMachine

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
        _ rule: OmittedRule, changesLayouts: Bool = false, hasTransactions: Bool = false, within seeds: UInt64
    ) -> PlantedBug {
        PlantedBug("\(rule)", within: seeds) { seed in
            var options = SimulationRun.Options()
            (options.isOrdered, options.omitted, options.changesLayouts) = (true, rule, changesLayouts)
            options.hasTransactions = hasTransactions
            return try SimulationRun(seed: seed, options: options).run().outcome.isFailure
        }
    }
}

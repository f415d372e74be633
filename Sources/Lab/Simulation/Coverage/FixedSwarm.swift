// The swarms that CI runs from seed 1, and the past bugs whose rare paths they must go on reaching.
//
// Any change of the node changes what a seed does, so a seed that once found a bug soon tests something else. The bug's probes last.

/// A bug that a swarm once found.
public struct Regression: Hashable, Sendable {
    /// The bug needs all of these in one run.
    public let probes: [Probe]
    /// Whether the bug shows only in a run that checks the invariants all along.
    public let needsInvariants: Bool
    /// What went wrong.
    public let bug: String

    init(_ probes: [Probe], needsInvariants: Bool = false, _ bug: String) {
        (self.probes, self.needsInvariants, self.bug) = (probes, needsInvariants, bug)
    }
}

/// The drawn plans of the first seeds.
public struct FixedSwarm: Sendable {
    public let options: SimulationRun.Options
    /// CI runs so many, and each regression must be reached within them.
    public let seeds: Int
    public let regressions: [Regression]
    public let changes: PlanChanges

    public static let all = [
        plain, smallDisks, twoBadDisks, embedded, orderedWithTwoBadDisks, orderedWithSmallDisks, layouts,
        layoutsWithTwoBadDisks, members,
        FixedSwarm(seeds: 350) { ($0.isEmbedded, $0.changesLayouts) = (true, true) },
        FixedSwarm(seeds: 600, with: batches),
        FixedSwarm(seeds: 200, with: batches) { $0.changesLayouts = true },
        FixedSwarm(seeds: 1_000) { $0.isOrdered = true },
        FixedSwarm(seeds: 500) { ($0.isOrdered, $0.changesLayouts) = (true, true) },
        FixedSwarm(seeds: 500) { ($0.isOrdered, $0.changesLayouts, $0.changesMembers) = (true, true, true) },
        FixedSwarm(seeds: 200) { $0.hasTransactions = true },
        FixedSwarm(seeds: 100) { ($0.hasTransactions, $0.changesLayouts, $0.changesMembers) = (true, true, true) },
    ]

    /// Many sessions at nodes that are slow to wake, so that writes travel in batches.
    private static var batches: PlanChanges {
        var changes = PlanChanges()
        (changes.wake, changes.sessions, changes.keys) = (2_000, 24, 40)
        changes.mix = [.get, .blindPut, .put, .update, .delete]
        return changes
    }

    init(
        seeds: Int, with changes: PlanChanges = PlanChanges(),
        options choose: (inout SimulationRun.Options) -> Void = { _ in },
        regressions: [Regression] = []
    ) {
        var options = SimulationRun.Options()
        choose(&options)
        (self.options, self.changes, self.seeds, self.regressions) = (options, changes, seeds, regressions)
    }

    /// Nil if CI runs no such swarm.
    public init?(_ options: SimulationRun.Options, _ changes: PlanChanges = PlanChanges()) {
        guard let swarm = Self.all.first(where: { $0.options == options && $0.changes == changes }) else { return nil }
        self = swarm
    }
}

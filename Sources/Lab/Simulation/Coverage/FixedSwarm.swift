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

/// The drawn plans of the first seeds, unchanged.
public struct FixedSwarm: Sendable {
    public let options: SimulationRun.Options
    /// Each regression must be reached within this many seeds. CI must run at least as many.
    public let seeds: Int
    public let regressions: [Regression]

    public static let all = [
        plain, smallDisks, twoBadDisks, embedded, orderedWithTwoBadDisks, orderedWithSmallDisks, layouts,
        layoutsWithTwoBadDisks, members,
    ]

    init(seeds: Int, options choose: (inout SimulationRun.Options) -> Void = { _ in }, regressions: [Regression]) {
        var options = SimulationRun.Options()
        choose(&options)
        (self.options, self.seeds, self.regressions) = (options, seeds, regressions)
    }
}

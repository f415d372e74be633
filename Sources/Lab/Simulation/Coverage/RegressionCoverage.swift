// How many runs of a swarm have reached the rare paths of each past bug.

/// Counts the runs of one `FixedSwarm`.
public struct RegressionCoverage: Sendable {
    /// Each regression, with the number of runs that have reached all its probes.
    public private(set) var counts: [(regression: Regression, runs: Int)]
    private let swarm: FixedSwarm
    /// How many runs had one of the swarm's fixed seeds.
    private var fixedRuns = 0

    /// Nil if no regression is kept for runs with these options.
    public init?(of options: SimulationRun.Options) {
        guard let swarm = FixedSwarm(options), !swarm.regressions.isEmpty else { return nil }
        self.swarm = swarm
        counts = swarm.regressions.map { ($0, 0) }
    }

    /// Counts one seed's run.
    public mutating func add(seed: UInt64, _ probes: ProbeCounts, checkedInvariants: Bool) {
        if (1 ... UInt64(swarm.seeds)).contains(seed) { fixedRuns += 1 }
        for (index, regression) in swarm.regressions.enumerated() where checkedInvariants || !regression.needsInvariants
        {
            if regression.probes.allSatisfy({ probes[$0] > 0 }) { counts[index].runs += 1 }
        }
    }

    /// The regressions that no run has reached. Empty until all fixed seeds have run, because other seeds may miss one by chance.
    public var missed: [Regression] {
        fixedRuns < swarm.seeds ? [] : counts.filter { $0.runs == 0 }.map(\.regression)
    }
}

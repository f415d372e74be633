// One run: a plan, a world, a verdict.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

/// Simulates one seed.
///
/// ```swift
/// let report = try SimulationRun(seed: 17).run()
/// ```
public struct SimulationRun: Sendable {
    /// What the caller decides rather than the seed.
    public struct Options: Hashable, Sendable {
        /// Overrides the drawn number of requests.
        public var operations: Int?
        /// Invariants of machines and engines are checked at every so many ticks; 0: only at the end.
        public var checkEvery = 0
        public var canary: Canary?
        /// The layout changes all the time, whatever the seed says.
        public var changesLayouts = false
        /// With that members join and leave, too, and have zones and weights.
        public var changesMembers = false
        /// Two members' disks rot, whatever the seed says.
        public var hasTwoBadDisks = false
        /// Disks have a size that the run writes several times over.
        public var hasSmallDisks = false
        /// All keys are those of Redis or maps, and are judged by what they keep inside (``Embedding``).
        public var isEmbedded = false
        /// A short run of ordered commands, which are checked for linearizability.
        public var isOrdered = false
        /// The same with transactions, lists and collections in pages.
        public var hasTransactions = false
        /// The nodes go without this rule.
        public var omitted: OmittedRule?
        /// Whether the seed adds side workloads to the main one.
        public var drawsSides = true

        public init() {}
    }

    public var plan: RunPlan

    /// Draws the plan from the seed.
    public init(seed: UInt64, options: Options = Options()) { plan = RunPlan(seed: seed, options: options) }

    /// Runs a plan as it is.
    public init(plan: RunPlan) { self.plan = plan }

    /// Runs to the end and judges. Traps where an invariant of the code itself is broken.
    /// - Parameter trace: where transitions are written down; nowhere by default.
    public func run(trace: Trace = Trace()) throws(LayoutError) -> RunReport {
        let world = try World(plan, trace: trace)
        world.run()
        return world.report()
    }
}

extension World {
    /// Checks what has happened so far; meant for the end.
    func report() -> RunReport {
        statistics.virtualTime = now
        var violations = violation.map { [$0] } ?? workloads.flatMap { $0.check() }
        if settling.isEqual {
            violations += Convergence.check(settling.replicaStates) { layouts.newest.primaries(of: $0) ?? [] }
        }
        let verdict: Verdict =
            !violations.isEmpty ? .safety(violations) : settling.pending.isEmpty ? .ok : .liveness(settling.pending)
        return RunReport(
            plan: plan, verdict: verdict, outcome: violations.first.map { .safety($0.checker) } ?? settling.outcome,
            digest: runDigest, statistics: statistics, probes: probes, history: history,
            faultsDrawn: faults.driver.drawn,
            unmet: workload(Timeline.self)?.unmet ?? [], trace: trace.lines)
    }
}

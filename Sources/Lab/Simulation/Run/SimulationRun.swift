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
        /// Requests per run are multiplied by this, in hundredths.
        public var operationsPercent = 100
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
        /// Whether somebody lists buckets meanwhile, where the seed says so.
        public var lists = true
        /// Whether bucket types are created while the layout changes, where the seed says so.
        public var createsTypes = true
        /// Whether many members or disks are lost at once, where the seed says so.
        public var hasDisasters = true

        public init() {}
    }

    public var plan: RunPlan
    public var options: Options

    /// Draws the plan from the seed.
    public init(seed: UInt64, options: Options = Options()) {
        self.init(plan: RunPlan(seed: seed, options: options), options: options)
    }

    /// Runs a plan as it is.
    public init(plan: RunPlan, options: Options = Options()) {
        self.plan = plan
        self.options = options
    }

    /// Runs to the end and judges. Traps where an invariant of the code itself is broken.
    /// - Parameter trace: where transitions are written down; nowhere by default.
    public func run(trace: Trace = Trace()) throws(LayoutError) -> RunReport {
        let world = try World(plan, trace: trace)
        while world.step() {}
        return world.report()
    }
}

extension World {
    /// Judges what has happened so far; meant for the end.
    /// - Parameter marked: see `Promise.marked`.
    public func report(marked: [ObjectKey: VersionVector] = [:]) -> RunReport {
        statistics.virtualTime = now
        let verdict = verdict(marked: marked)
        let outcome: RunOutcome =
            switch verdict {
            case .ok: .ok
            case .safety(let violations): .safety(violations[0].checker)
            case .liveness: stuckBecause
            }
        return RunReport(
            plan: plan, verdict: verdict, outcome: outcome, digest: runDigest, statistics: statistics, probes: probes,
            history: history, faultsDrawn: faults.drawn, unmet: unmetExpectations, trace: trace.lines)
    }

    private func verdict(marked: [ObjectKey: VersionVector]) -> Verdict {
        if let broken { return .safety([broken]) }
        let versions = versions
        let owners: @Sendable (ObjectKey, Epoch) -> [MemberNumber]? = { key, epoch in
            guard let layout = versions.first(where: { $0.epoch == epoch }) else { return nil }
            return layout.bucketType(named: key.type).map { type in
                layout.preferenceList(for: layout.group(for: key, n: type.n)).primaries
            }
        }
        var cluster = KnownCluster(epochs: Set(versions.map(\.epoch)), owners: owners)
        cluster.zone = { member, epoch in versions.first { $0.epoch == epoch }?.member(member)?.zone }
        var promise = plan.promise
        promise.marked = marked
        var judge = Judge(promise: promise, cluster: cluster)
        // The other checkers look at one key's objects, which a procedure's answer does not show.
        if transactions != nil { judge.checkers = [.receipts] }
        let found = judge.judge(history, final: isEqual ? finalState : nil).map { (violation: $0, isMixed: false) }
        var violations = withoutExempt(checkCommands() + checkTransactions() + found)
        if isEqual {
            violations += Convergence.check(replicaStates) { owners($0, versions[versions.count - 1].epoch) ?? [] }
        }
        if !violations.isEmpty { return .safety(violations) }
        return pending.isEmpty ? .ok : .liveness(pending)
    }
}

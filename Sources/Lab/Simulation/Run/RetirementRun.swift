// Runs in which ended identities are retired from contexts at every opportunity, under a drawn plan's faults. Other runs retire nothing.
//
// What must hold, beside all that the other checkers demand: **once an entry has left a context, no owner that serves holds a live dot
// that the entry covered.**

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire

/// One seed of retiring identities.
public struct RetirementRun: Sendable {
    /// What came of it.
    public struct Result: Sendable {
        public let report: RunReport
        /// How many entries have left contexts.
        public let retired: Int
    }

    public var seed: UInt64
    public var omitted: OmittedRule?

    public init(seed: UInt64, without omitted: OmittedRule? = nil) { (self.seed, self.omitted) = (seed, omitted) }

    public func run(trace: Trace = Trace()) throws(LayoutError) -> Result {
        let world = try World(plan, trace: trace)
        var keys = world.keys.map { _ in MarkedKey() }
        var lookedAt = world.nodes.map { _ in UInt64?.none }
        while world.step() {
            for node in world.nodes where node.isServing && node.engine?.appliedBytes != lookedAt[node.index] {
                lookedAt[node.index] = node.engine?.appliedBytes
                for key in keys.indices where world.owners(of: key).contains(where: { $0 === node }) {
                    if keys[key].learn(world.object(key, at: node)) { check(keys[key].retired, of: key, in: world) }
                }
            }
        }
        let marked = Dictionary(uniqueKeysWithValues: zip(world.keys, keys.map(\.marked)))
        return Result(report: world.report(marked: marked), retired: keys.reduce(0) { $0 + $1.retired.count })
    }

    private func check(_ retired: VersionVector, of key: Int, in world: World) {
        for owner in world.owners(of: key) where owner.isServing {
            guard let dot = world.object(key, at: owner).liveDots.first(where: retired.covers) else { continue }
            let text = "the entry of \(dot) is retired, and the dot is live at \(owner.member.name)"
            return world.end(with: Violation(.retirement, key: world.keys[key], records: [], text))
        }
    }

    /// Few keys, many restarts, and time for rounds between them. Of three seeds, one has ordered commands and one changes of the layout.
    private var plan: RunPlan {
        var options = SimulationRun.Options()
        (options.isOrdered, options.changesLayouts, options.lists) = (seed % 3 == 1, seed % 3 == 2, false)
        let plans = (0...).lazy.map { RunPlan(seed: seed &* 1_000 &+ $0, options: options) }
        var plan = plans.first { $0.replicas >= 3 && $0.nodes <= 5 && $0.partitions <= 16 } ?? RunPlan(seed: seed)
        plan.use(seed.isMultiple(of: 2) ? .siblings : .lww)
        (plan.replication.retiredEntries, plan.replication.omitted) = (1, omitted)
        plan.replication.roundInterval = .milliseconds(10)
        plan.replication.exchangeInterval = .milliseconds(50)
        (plan.workload.clients, plan.workload.sessionsPerClient, plan.workload.keysPerType) = (2, 2, 2)
        (plan.workload.operations, plan.workload.thinkTime) = (160, .milliseconds(300))
        plan.faults.kinds += [.kill, .stop]
        (plan.faults.interval, plan.faults.longest) = (.milliseconds(500), .milliseconds(400))
        plan.awaitsRest = false
        return plan
    }
}

/// What the owners' stores have shown of one key.
private struct MarkedKey {
    /// All that was ever marked, and all that has left a context.
    private(set) var marked = VersionVector()
    private(set) var retired = VersionVector()
    /// The first context that had each mark.
    private var carriers: [VersionVector] = []

    /// True if the object shows that a further entry is retired, or holds a dot of one.
    mutating func learn(_ object: CausalObject) -> Bool {
        let (context, before) = (object.context, retired)
        if !marked.descends(context.marked) {
            marked.merge(context.marked)
            carriers.append(context)
        }
        for carrier in carriers where context.descends(carrier.unmarked) {
            for last in carrier.marked.lastDots where context[last.replica] == 0 { retired.observe(last) }
        }
        return retired != before || object.liveDots.contains(where: retired.covers)
    }
}

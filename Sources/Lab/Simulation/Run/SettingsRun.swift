// Runs in which operators change properties and staged changes at all nodes, under a drawn plan's faults and changes of the layout.
//
// What must hold:
//   - **All members end with the same settings.**
//   - **No acknowledged change is lost**: only a later or a concurrent change of the same property or field replaces it.
//   - **A refused change never shows.**

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

/// One seed of operators' changes.
public struct SettingsRun: Sendable {
    /// What came of it.
    public struct Result: Sendable {
        /// The run as the other checkers see it.
        public let report: RunReport
        public let acknowledged: Int
        /// What is wrong with the members' settings, in words.
        public let violations: [String]
    }

    public var seed: UInt64
    public var omitted: OmittedRule?

    /// For the last changes to spread, once all owners hold the same.
    private static let drain = TimeSpan.seconds(30)

    public init(seed: UInt64, without omitted: OmittedRule? = nil) { (self.seed, self.omitted) = (seed, omitted) }

    public func run() throws(LayoutError) -> Result {
        var plan = RunPlan(losingAtMostOneDisk: seed)
        plan.replication.omitted = omitted
        let world = try World(plan)
        let editors = SettingsEditors(in: world, SeededGenerator(seed: seed ^ 0x4564_6974))
        while world.step() { editors.tend() }
        let report = world.report()
        guard case .ok = report.verdict else { return Result(report: report, acknowledged: 0, violations: []) }
        world.enter(.converging)
        while !editors.violations.isEmpty, world.now < world.stageBegan + Self.drain.nanoseconds, world.step() {
            editors.tend()
        }
        return Result(report: report, acknowledged: editors.acknowledged, violations: editors.violations)
    }
}

extension RunPlan {
    /// A plan with three replicas or more. A third of the seeds changes layouts, and another third members too.
    init(losingAtMostOneDisk seed: UInt64) {
        var options = SimulationRun.Options()
        (options.changesLayouts, options.changesMembers) = (seed % 3 > 0, seed % 3 == 2)
        (options.hasDisasters, options.createsTypes, options.lists) = (false, false, false)
        let plans = (0...).lazy.map { RunPlan(seed: seed &* 1_000 &+ $0, options: options) }
        self = plans.first { $0.replicas >= 3 && $0.faults.badDisks.count < 2 } ?? RunPlan(seed: seed)
    }
}

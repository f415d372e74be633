// A seed that once found a bug, with the rare paths that led there.

import CoterieReplication
import CoterieRing
import Testing

@testable import CoterieSimulation

/// A change of the node changes what a seed does. So a regression names the probes without which its bug cannot happen, and fails
/// when the run no longer reaches them. It then needs another seed that does: `coterie sim run --seed N` lists a run's probes.
struct Regression: Sendable, CustomTestStringConvertible {
    let seed: UInt64
    let probes: [Probe]
    /// Of the drawn plan, as by `--with`.
    let changes: String
    /// What went wrong.
    let bug: String

    init(_ seed: UInt64, _ probes: [Probe], with changes: String = "", _ bug: String) {
        (self.seed, self.probes, self.changes, self.bug) = (seed, probes, changes, bug)
    }

    var testDescription: String { "\(seed): \(bug)" }

    /// The run breaks no promise, and reaches the probes.
    func check(_ choose: (inout SimulationRun.Options) -> Void = { _ in }) throws {
        var options = SimulationRun.Options()
        choose(&options)
        var plan = RunPlan(seed: seed, options: options)
        // These bugs were in plain requests, unless `changes` or the options say otherwise.
        plan.workload.ordered = .off
        // Index entries would move the log's records, and with them the faults that these bugs need.
        plan.replication.omitted.insert(.indexEntries)
        if !changes.isEmpty { plan = plan.changed(by: try PlanChanges(parsing: changes)) }
        let report = try SimulationRun(plan: plan, options: options).run()
        expectOK(report)
        let missed = probes.filter { report.probes[$0] == 0 }
        #expect(missed.isEmpty, "seed \(seed) no longer reaches its bug")
    }
}

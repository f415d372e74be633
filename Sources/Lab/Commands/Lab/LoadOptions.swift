// The load that `lab run` makes and `lab advise` predicts.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab

/// What clients ask, and how often.
struct LoadOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("What clients do: ycsb-a, b, c, d, f, or a file.", valueName: "name|file"),
        completion: .list(RequestMix.core.map(\.name)))
    var workload = RequestMix.a.name
    @Option(help: ArgumentHelp("Requests a second.", valueName: "requests")) var rate = 300.0
    @Option(help: ArgumentHelp("Keys (default: the workload's, or 100).", valueName: "count")) var keys: Int?

    func validate() throws {
        try require("keys", keys, in: 2 ... 1_000_000)
        if !(rate > 0 && rate <= 100_000) { throw ValidationError("--rate \(rate): more than 0, up to 100000") }
    }

    func plan() throws -> LabPlan {
        var plan = LabPlan()
        plan.workload = try RequestMix.chosen(by: workload)
        (plan.rate, plan.keys) = (rate, keys ?? plan.workload.keys ?? plan.keys)
        return plan
    }

    /// The flags for the same load.
    func words(_ plan: LabPlan) -> String {
        "--workload \(workload.shellQuoted) --rate \(Figures.short(rate)) --keys \(plan.keys)"
    }
}

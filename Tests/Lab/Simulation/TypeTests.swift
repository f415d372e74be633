// Replicated types in the simulator. What goes wrong without a rule of theirs: `PlantedBug`.

import CoterieRing
import Testing

@testable import CoterieSimulation

@Suite struct TypeTests {
    @Test(arguments: [
        TypeKind.counter, .bcounter, .set, .gset, .map, .register, .flag, .max, .min, .hll,
    ])
    func everyTypeKeepsItsPromisesUnderFaults(_ kind: TypeKind) throws {
        for seed in 1_000 ... 1_004 as ClosedRange<UInt64> {
            var plan = RunPlan(seed: seed, options: SimulationRun.Options())
            plan.use(kind)
            let report = try SimulationRun(plan: plan).run()
            #expect(report.verdict == .ok, "\(kind), seed \(seed)")
        }
    }
}

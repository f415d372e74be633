// What the tests of the world share: small plans, and stepping until something is so.

import CoterieHistory
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieSimulation

extension RunPlan {
    /// Three nodes, one bucket type, no faults; `operations` requests of two clients.
    static func small(seed: UInt64 = 1, operations: Int = 100) -> RunPlan {
        var plan = RunPlan(seed: seed)
        plan.workload.operations = operations
        plan.bucketTypes = [BucketType(name: "default", n: 3, kind: .siblings)]
        return plan
    }
}

extension World {
    /// Steps until the workloads have begun.
    func begin() { run { stage >= .safety } }
}

func m(_ number: UInt32) -> MemberNumber { MemberNumber(number) }

/// The report's verdict must be good; otherwise it is told whole.
func expectOK(_ report: RunReport) {
    #expect(report.verdict.isOK, "\(report.description)")
}

/// The same under faults drawn at random, by which most voters may lose their stores: only an operator ends that wait, and it is safe.
func expectOKUnlessRefillIsAwaited(_ report: RunReport) {
    if report.outcome != .waitingForRefill { expectOK(report) }
}

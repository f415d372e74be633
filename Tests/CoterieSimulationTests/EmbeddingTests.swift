// Keys of Redis and maps are held to the laws of values, counters and sets.

import CoterieHistory
import CoterieReplication
import CoterieRing
import Testing

@testable import CoterieSimulation

@Suite struct EmbeddingTests {
    private func run(_ embedding: Embedding, _ canary: Canary? = nil) throws -> RunReport {
        var plan = RunPlan.small(operations: 300)
        plan.use(embedding.stored)
        plan.workload.embedding = embedding
        plan.workload.mix.conditional = 0
        if canary == nil { plan.replication.largeObjectBytes = 1 }
        plan.canary = canary
        return try SimulationRun(plan: plan).run()
    }

    @Test(arguments: Embedding.allCases) func withoutFaultsEveryRequestSucceeds(_ embedding: Embedding) throws {
        let report = try run(embedding)
        expectOK(report)
        #expect(report.statistics.succeeded == report.statistics.operations)
    }

    /// Owners come to hold the same all the same: only what the answers say can tell.
    @Test(arguments: Embedding.allCases) func aWrongValueIsFound(_ embedding: Embedding) throws {
        let (canary, law): (Canary, Checker) =
            switch embedding.judged {
            case .counter: (.doubledWrite, .counters)
            case .set: (.droppedSibling, .sets)
            default: (.doubledWrite, .dots)
            }
        guard case .safety(let violations) = try run(embedding, canary).verdict else {
            Issue.record("\(canary) has not been found")
            return
        }
        #expect(violations.contains { $0.checker == law })
    }
}

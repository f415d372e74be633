// Keys of Redis and maps are held to the laws of values, counters and sets.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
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
        // The canaries spoil the messages of plain writes.
        if canary != nil { plan.workload.ordered = .off }
        return try SimulationRun(plan: plan).run()
    }

    @Test(arguments: Embedding.allCases) func withoutFaultsEveryRequestSucceeds(_ embedding: Embedding) throws {
        let report = try run(embedding)
        expectOK(report)
        #expect(report.statistics.succeeded == report.statistics.operations)
    }

    /// Nodes that remember one key with notes took a tick of eight seconds for each, and the run's time was over before the last.
    private func planWithRoomForOneNote() -> RunPlan {
        var options = SimulationRun.Options()
        (options.isEmbedded, options.drawsSides) = (true, false)
        var plan = RunPlan(seed: 384_813_880_439, options: options)
        plan.workload.ordered = .off
        return plan
    }

    @Test func notesThatGoOneByOneAreGivenTheTime() throws {
        let plan = planWithRoomForOneNote()
        try #require(plan.replication.endingsRemembered == 1)
        expectOK(try SimulationRun(plan: plan).run())
    }

    /// With those ticks they are slow, and not stuck.
    @Test(arguments: [60, 600] as [Int64]) func notesThatAreLeftAreNamed(afterSeconds seconds: Int64) throws {
        var plan = planWithRoomForOneNote()
        plan.replication.exchangeInterval = .seconds(8)
        plan.bounds.liveness = .seconds(seconds)
        let report = try SimulationRun(plan: plan).run()
        guard seconds == 60 else { return expectOK(report) }
        #expect("\(report.verdict)".contains("still has a marker or idle notes"), "\(report)")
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

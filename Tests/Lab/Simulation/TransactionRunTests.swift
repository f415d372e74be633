// Runs of transactions: they hold, they reach the paths that they are for, and their checkers notice what is wrong.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct TransactionRunTests {
    private func plan(_ seed: UInt64, _ choose: (inout SimulationRun.Options) -> Void = { _ in }) -> RunPlan {
        var options = SimulationRun.Options()
        (options.hasTransactions, options.checkEvery, options.drawsSides) = (true, 64, false)
        choose(&options)
        return RunPlan(seed: seed, options: options)
    }

    @Test(arguments: [false, true]) func transactionsHaveOneOrderUnderFaults(changesLayouts: Bool) throws {
        var probes = ProbeCounts()
        for seed in 1 ... UInt64(25 * seedsFactor) {
            let report = try SimulationRun(plan: plan(seed) { $0.changesLayouts = changesLayouts }).run()
            expectOKUnlessRefillIsAwaited(report)
            probes += report.probes
        }
        let needed: [Probe] = [
            .batchRetested, .procedureStalled, .pagesCollected, .deepTree, .transactionUndone, .watchHeld,
        ]
        #expect(needed.filter { probes[$0] == 0 } == [])
    }

    /// These have transactions of 60 KB, which the smallest disks rightly refuse.
    @Test(arguments: [30, 103] as [UInt64]) func aSmallDiskHasRoomForATransaction(seed: UInt64) throws {
        expectOK(try SimulationRun(plan: plan(seed) { $0.hasSmallDisks = true }).run())
    }

    @Test func aProcedureThatIsNotUndoneIsNoticed() throws {
        #expect(try PlantedBug.all.first { $0.name == "undoingProcedures" }?.firstSeed() != nil)
    }

    @Test func theAuditNoticesALostPageAndOneThatNoKeyNames() throws {
        var plan = try plan(1).changed(by: PlanChanges(parsing: "kinds=none operations=20 mix=put keys=1"))
        plan.workload.transactions = TransactionPlan()
        plan.workload.transactions?.families = [.list]
        let world = try World(plan)
        world.run()
        let place = try #require(world.keys.place(of: 0))
        let objects = world.keys.indices.map {
            (key: world.keys[$0], object: world.keys.object($0, at: place.owners[0]))
        }
        func faults(without key: ObjectKey?) -> [String] {
            PageAudit(objects.filter { $0.key != key }, in: place.group.partition).violations.map(\.text)
        }
        let page = try #require(objects.last { $0.key.isPage && !$0.object.siblings.isEmpty })
        #expect(faults(without: nil) == [])
        #expect(faults(without: page.key).first?.contains("is lost") == true)
        #expect(faults(without: world.keys[0]).first?.contains("no key names this page") == true)
    }
}

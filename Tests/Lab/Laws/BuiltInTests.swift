// All built-in types under the laws. COTERIE_SEEDS=n checks n times as many histories of each.

import CoterieLaws
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import Testing

@Suite struct BuiltInTests {
    @Test func everyTypeThatThereIsIsCheckedByTheCommandToo() {
        #expect(ResolverLaws.builtIn.map(\.name).sorted() == TypeRegistry.standard.names)
    }

    private func check<T: Lawful>(_ type: T.Type, steps: Int = 24) throws -> LawReport {
        let histories = 500
        let report = try ResolverLaws.check(type, histories: histories * seedsFactor, steps: steps)
        // Enough of everything was tried.
        #expect(report.events > histories && report.merges > histories, "\(report)")
        #expect(report.deltas > histories / 10 && report.restarts > histories / 20, "\(report)")
        return report
    }

    /// A put takes its client's word for what it replaces, a part of a value needs it to be there.
    private func checkParts<T: Lawful>(_ type: T.Type) throws {
        let report = try check(type)
        #expect(report.lackingBase > 20 && report.behind > 0, "\(report)")
    }

    private func checkSummary<T: Lawful>(_ type: T.Type) throws {
        let report = try check(type, steps: 48)
        #expect(report.lackingBase > 20 && report.behind > 0, "\(report)")
        #expect(report.folds > 100 && report.outageFolds > 5, "\(report)")
    }

    @Test func siblingsAreLawful() throws { #expect(try check(ReplicatedSiblings.self).behind == 0) }
    @Test func lastWriterWinsIsLawful() throws { #expect(try check(LastWriterWins.self).behind == 0) }
    @Test func registersAreLawful() throws { try checkParts(ReplicatedRegister.self) }
    @Test func flagsAreLawful() throws { try checkParts(ReplicatedFlag.self) }
    @Test func setsAreLawful() throws { try checkParts(ReplicatedSet.self) }
    @Test func growOnlySetsAreLawful() throws { try checkParts(GrowOnlySet.self) }
    @Test func maximaAreLawful() throws { try checkSummary(ReplicatedMaximum.self) }
    @Test func minimaAreLawful() throws { try checkSummary(ReplicatedMinimum.self) }
    @Test func distinctCountsAreLawful() throws { try checkSummary(DistinctCount.self) }
    @Test func redisSketchesAreLawful() throws { try checkSummary(RedisSketch.self) }
    @Test func mapsAreLawful() throws { try checkParts(ReplicatedMap.self) }

    @Test func countersAreLawful() throws {
        let report = try check(ReplicatedCounter.self, steps: 60)
        #expect(report.repeats > 100 && report.folds > 200 && report.outageFolds > 5, "\(report)")
    }

    @Test func typesAreLawfulWithOrderedCommands() throws {
        @discardableResult
        func check<T: Lawful>(_ type: T.Type, steps: Int = 24) throws -> LawReport {
            try ResolverLaws.check(type, histories: 300 * seedsFactor, seed: 1, steps: steps, orders: true)
        }
        try check(ReplicatedSiblings.self)
        try check(LastWriterWins.self)
        try check(ReplicatedRegister.self)
        try check(ReplicatedFlag.self)
        try check(ReplicatedSet.self)
        try check(ReplicatedMap.self)
        #expect(try check(BoundedCounter.self, steps: 40).folds > 0)
        for report in [try check(ReplicatedCounter.self, steps: 60), try check(ReplicatedMaximum.self, steps: 48)] {
            #expect(report.folds > 50 && report.outageFolds > 0, "\(report)")
        }
    }

    /// A client had seen a reset that was then lost, with the tail of a log: nobody could bring it to a fold of what it had taken.
    @Test func whatIsLostComesFromNoClient() throws {
        try ResolverLaws.check(ReplicatedCounter.self, histories: 1, seed: 431_293_556_437, steps: 60)
    }

    /// The checker had an event arrive after the end of its life, though all that anybody knew of it was a client's context.
    @Test func whatAContextNamesIsBroughtByNobody() throws {
        try ResolverLaws.check(ReplicatedCounter.self, histories: 1, seed: 112_746, steps: 60)
    }

    /// An operation was applied twice, and folded; a delete had seen one application. The specification wanted the other back.
    @Test func aDeleteTakesAFoldedOperationWhole() throws {
        try ResolverLaws.check(ReplicatedCounter.self, histories: 1, seed: 2_409_888_553_401, steps: 60)
    }

    /// At the clock's zero an assignment over what was only added to got a later time than it had, and won over a later dot.
    @Test func whatWasOnlyAddedToWasNeverAssigned() throws {
        try ResolverLaws.check(RedisUnion.self, histories: 1, seed: 2_106_813_107_171, steps: 48)
    }

    @Test func redisKeysAreLawful() throws {
        let report = try check(RedisUnion.self, steps: 48)
        #expect(report.folds > 10 && report.refusals > 100, "\(report)")
    }

    @Test func boundedCountersAreLawful() throws {
        let report = try check(BoundedCounter.self)
        #expect(report.refusals > 100, "\(report)")
    }
}

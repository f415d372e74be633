// Runs in which identities are retired: all checkers hold, and entries do leave contexts. COTERIE_SEEDS=n runs n times as many.

import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct RetirementRunTests {
    @Test(arguments: 0 ..< seedsFactor) func noClientCanTellThatEntriesAreRetired(series: Int) throws {
        var retired = 0
        for seed in 6 * series + 1 ... 6 * series + 6 {
            let result = try RetirementRun(seed: UInt64(seed)).run()
            expectOK(result.report)
            retired += result.retired
        }
        #expect(retired > 0)
    }

    @Test func anEarlyRetirementIsFound() throws {
        #expect(try PlantedBug.all.first { $0.name == "earlyRetirement" }?.firstSeed() != nil)
    }
}

// Runs in which buckets are watched: the views hold, and had something to show. COTERIE_SEEDS=n runs n times as many.

import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct FeedRunTests {
    @Test(arguments: 1 ... 24 * seedsFactor) func aViewBuiltFromTheFeedEndsEqualToTheStore(seed: Int) throws {
        let result = try FeedRun(seed: UInt64(seed)).run()
        expectOK(result.report)
        #expect(result.violations == [])
        #expect(result.changes > 0 || result.report.statistics.succeeded == 0)
    }

    @Test(arguments: 1 ... 4 * seedsFactor) func aLongFeedKeepsItsDeletesAndRefusesNoCursor(seed: Int) throws {
        var run = FeedRun(seed: UInt64(seed))
        run.isLong = true
        let result = try run.run()
        expectOK(result.report)
        #expect(result.violations == [] && result.restarts == 0)
    }
}

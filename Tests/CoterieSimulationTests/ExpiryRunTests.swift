// Runs in which keys expire: they hold, and their checker has something to judge. COTERIE_SEEDS=n runs n times as many.

import CoterieReplication
import CoterieSeeds
import Testing

@testable import CoterieSimulation

@Suite struct ExpiryRunTests {
    @Test(arguments: 1 ... 3 * seedsFactor) func keysKeepTheirTTLsUnderFaults(seed: Int) throws {
        let result = try ExpiryRun(seed: UInt64(seed)).run()
        expectOK(result.report)
        #expect(result.violations == [])
        #expect(result.judged > 0)
    }
}

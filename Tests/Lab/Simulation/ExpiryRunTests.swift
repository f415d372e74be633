// Runs in which keys expire: they hold, and their checker has something to judge. COTERIE_SEEDS=n runs n times as many.

import CoterieNodeMachine
import CoterieRing
import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct ExpiryRunTests {
    @Test(arguments: 1 ... 3 * seedsFactor, [OrderedMode.default, .off])
    func keysKeepTheirTTLsUnderFaults(seed: Int, ordered: OrderedMode) throws {
        let result = try ExpiryRun(seed: UInt64(seed), ordered: ordered).run()
        expectOK(result.report)
        #expect(result.violations == [])
        #expect(result.judged > 0)
    }
}

// Runs in which operators change settings at all nodes. COTERIE_SEEDS=n runs n times as many.

import CoterieTestSupport
import Testing

@testable import CoterieSimulation

@Suite struct SettingsRunTests {
    @Test func noAcknowledgedChangeIsLost() throws {
        var acknowledged = 0
        for seed in 1 ... 90 * seedsFactor {
            let result = try SettingsRun(seed: UInt64(seed)).run()
            expectOK(result.report)
            #expect(result.violations == [], "seed \(seed)")
            acknowledged += result.acknowledged
        }
        #expect(acknowledged > 500)
    }
}

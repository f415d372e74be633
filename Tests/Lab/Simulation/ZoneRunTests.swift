// Writes with `local_quorum` keep to their asker's zone, and the run notices a rule of zones that is left out.

import CoterieNodeMachine
import Testing

@testable import CoterieSimulation

@Suite struct ZoneRunTests {
    @Test(arguments: 1 ... 3 as ClosedRange<UInt64>) func aWriteKeepsToItsAskersZone(seed: UInt64) throws {
        #expect(try ZoneRun(seed: seed).run() == [])
    }

    @Test func eachMutantBreaksOnlyItsOwnRule() throws {
        let miscounted = try ZoneRun(seed: 1, without: .askersZone).run()
        #expect(!miscounted.isEmpty && miscounted.allSatisfy { $0.contains("was counted in the zone far") })
        let strayed = try ZoneRun(seed: 1, without: .preferringZone).run()
        #expect(!strayed.isEmpty && strayed.allSatisfy { $0.contains("left its zone") })
    }
}

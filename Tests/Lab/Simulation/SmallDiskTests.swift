// Clusters on disks that their workload writes over several times.

import CoterieHistory
import CoterieNodeMachine
import Testing

@testable import CoterieSimulation

@Suite struct SmallDiskTests {
    @Test(arguments: 1 ... 4 as ClosedRange<UInt64>)
    func garbageRefusesNoWriteAndFullDisksRecover(seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        expectOKUnlessRefillIsAwaited(try SimulationRun(seed: seed, options: options).run())
    }

    @Test func aStoreThatIgnoresFreeSpaceIsFound() throws {
        #expect(try PlantedBug.all.first { $0.name == "ignoredFreeSpace" }?.firstSeed() != nil)
    }
}

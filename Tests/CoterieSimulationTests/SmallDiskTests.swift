// Clusters on disks that their workload writes over several times.

import CoterieHistory
import Testing

@testable import CoterieSimulation

@Suite struct SmallDiskTests {
    /// In seed 13 a failed disk must not be called full. In seed 1007 a failed checkpoint holds the garbage back.
    /// In the last seed a write comes before the node has measured its enlarged disk.
    @Test(arguments: [1, 2, 3, 4, 13, 1007, 1_873_247_550_152] as [UInt64])
    func garbageRefusesNoWriteAndFullDisksRecover(seed: UInt64) throws {
        var options = SimulationRun.Options()
        options.hasSmallDisks = true
        expectOKUnlessRefillIsAwaited(try SimulationRun(seed: seed, options: options).run())
    }

    @Test func aStoreThatIgnoresFreeSpaceIsFound() throws {
        #expect(try PlantedBug.ignoredFreeSpace.firstSeed() != nil)
    }
}

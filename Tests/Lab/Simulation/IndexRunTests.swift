// The simulator notices index entries that do not follow their objects.

import Testing

@testable import CoterieSimulation

@Suite struct IndexRunTests {
    @Test(arguments: PlantedBug.ofIndexes.map(\.name)) func aRuleThatIsLeftOutIsMissed(_ name: String) throws {
        #expect(try PlantedBug.ofIndexes.first { $0.name == name }?.firstSeed() != nil)
    }
}

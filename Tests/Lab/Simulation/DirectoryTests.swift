// Data directories that are swapped, lose segments, or are restored from copies of different ages.

import CoterieSimulation
import Testing

@Suite struct DirectoryTests {
    @Test(arguments: 1 ... 4 as ClosedRange<UInt64>) func swappedDirectoriesLoseNoKey(seed: UInt64) throws {
        #expect(try DirectoryRun(.swapped, seed: seed).run() == [])
    }

    @Test(arguments: 1 ... 3 as ClosedRange<UInt64>) func lostSegmentsComeBackUnderOneIdentity(seed: UInt64) throws {
        #expect(try DirectoryRun(.lostSegments, seed: seed).run() == [])
    }

    @Test(arguments: Array(1 ... 20) + [90] as [UInt64]) func oldCopiesBringNothingBack(seed: UInt64) throws {
        #expect(try DirectoryRun(.oldCopies, seed: seed).run() == [])
    }

    @Test(arguments: [
        "foreignDirectory", "identityPerLostRecord", "slowRestoration", "rebuildInOldRound", "forgottenDeletes",
        "droppedOldHints",
    ])
    func aMutantIsCaught(_ name: String) throws {
        let bug = try #require(PlantedBug.all.first { $0.name == name })
        #expect(try bug.firstSeed() != nil, "\(name) was not found in \(bug.seeds) seeds")
    }
}

// Planted bugs: a swarm that does not find these proves nothing by finding nothing else.

import CoterieTestSupport
import CoteriePrimitives
import Foundation
import Testing

@testable import CoterieSimulation

@Suite struct CanaryTests {
    /// The quick ones; `coterie sim canaries`, which `make sim` runs, looks for all of them in the optimised build.
    @Test(arguments: [
        "droppedSibling", "doubledWrite", "unrankedPut", "distantAnswer", "laggingListing", "staleEntry",
        "missingEntry", "laggingCount",
        "repeatedScript", "lostWakeUp", "returningLoser", "earlyRetirement", "mintersZone", "distantMinter",
        "foreignDirectory",
        "identityPerLostRecord", "slowRestoration", "rebuildInOldRound", "forgottenDeletes", "droppedOldHints",
    ])
    func aPlantedBugIsFound(_ name: String) throws {
        let bug = try #require(PlantedBug.all.first { $0.name == name })
        #expect(try bug.firstSeed() != nil, "\(name) was not found in \(bug.seeds) seeds")
    }

    @Test func eachCanaryIsLookedFor() {
        #expect(Set(PlantedBug.all.map(\.name)).isSuperset(of: Canary.allCases.map(\.rawValue)))
    }

    /// The page that tells people tells these numbers.
    @Test func theDocumentationTellsWithinHowMany() throws {
        let root = Repository.root
        let page = root.appendingPathComponent("docs/internals/simulator.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        for bug in PlantedBug.all {
            let row = text.split(separator: "\n").first { $0.hasPrefix("| \(bug.name) |") }
            #expect(
                row?.hasSuffix("| \(bug.workload) | \(bug.seeds) |") == true,
                "simulator.md shall tell \(bug.workload) and \(bug.seeds) seeds for \(bug.name)"
            )
        }
    }
}

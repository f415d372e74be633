// `coterie sim canaries`: whether the checkers still find what was planted. Without that a swarm proves nothing by finding
// nothing. It runs in the optimised binary, where seeds take a twentieth of the time that they take in the tests.

import ArgumentParser
import CoterieCommandSupport
import CoterieServer
import CoterieSimulation

struct CanariesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "canaries", abstract: "Verify that the checkers find every planted bug.",
        discussion: """
            Each must be found within a stated number of seeds; exit code 20 where one is not.

            Examples:
              coterie sim canaries
              coterie sim canaries feed skippedFsync
            """)

    @Argument(help: ArgumentHelp("Only these bugs, or those of these workloads.", valueName: "name")) var names:
        [String] = []

    private var bugs: [PlantedBug] {
        PlantedBug.all.filter { names.isEmpty || names.contains($0.name) || names.contains($0.workload.rawValue) }
    }

    func validate() throws {
        let known = PlantedBug.all.map(\.name) + WorkloadKind.allCases.map(\.rawValue)
        if let unknown = names.first(where: { !known.contains($0) }) {
            throw ValidationError("\(unknown): no such bug or workload; there are \(known.joined(separator: ", "))")
        }
    }

    func run() async throws {
        let found = try await withThrowingTaskGroup(of: (Int, UInt64?).self) { tasks in
            for (index, bug) in bugs.enumerated() { tasks.addTask { (index, try bug.firstSeed()) } }
            return try await tasks.reduce(into: [Int: UInt64]()) { $0[$1.0] = $1.1 }
        }
        var table = Columns([("BUG", .left), ("WORKLOAD", .left), ("FOUND AT SEED", .right), ("ALLOWED", .right)])
        for (index, bug) in bugs.enumerated() {
            table.add([bug.name, bug.workload.rawValue, found[index].map { "\($0)" } ?? "not found", "\(bug.seeds)"])
        }
        for line in table.lines(on: .standard) { Output.standard.line(line) }
        let missing = bugs.enumerated().filter { found[$0.offset] == nil }.map(\.element.name)
        guard missing.isEmpty else {
            throw CommandFailure(.promiseBroken, "not found: \(missing.joined(separator: ", "))")
        }
    }
}

// `coterie-dev parts`: requests and parts of the store in a loop, for a profiler. `make parts` runs it.

import ArgumentParser
import CoterieCommandSupport

struct PartsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "parts", abstract: "Run requests and parts of the store in a loop, for a profiler.",
        discussion: """
            Prints a line for each part: its name, its operations, and for requests the log records and the messages of all nodes, \
            separated by tabs. Under callgrind, with --instr-atstart=no and --collect-atstart=no, each part writes one profile.

            Examples:
              coterie-dev parts --list
              coterie-dev parts --only GET --times 100
            """)

    @Option(help: ArgumentHelp("Only this part. May be repeated.", valueName: "name")) var only: [String] = []
    @Option(help: ArgumentHelp("How often each part's loop runs.", valueName: "count")) var times = 1
    @Flag(help: "Only print the names.") var list = false

    func validate() throws {
        let names = Part.all.map(\.name)
        if let unknown = only.first(where: { !names.contains($0) }) {
            throw ValidationError("--only \(unknown): there are \(names.joined(separator: "; "))")
        }
        try require("times", times, atLeast: 1)
    }

    func run() throws {
        for part in Part.all where only.isEmpty || only.contains(part.name) {
            let figures = list ? [] : try measure(part)
            Output.standard.line(([part.name] + figures.map { "\($0)" }).joined(separator: "\t"))
        }
    }

    private func measure(_ part: Part) throws -> [Int] {
        do {
            let tally = try part.measure(times)
            return [tally.operations, tally.records, tally.messages].compactMap { $0 }
        } catch {
            throw PartFailure("\(part.name): \(error)")
        }
    }
}

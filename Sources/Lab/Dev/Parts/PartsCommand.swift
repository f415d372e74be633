// `coterie-dev parts`: parts of the store in a loop, for a profiler. `make parts` runs it.

import ArgumentParser
import CoterieCommandSupport

struct PartsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "parts", abstract: "Run parts of the store in a loop, for a profiler.",
        discussion: """
            What is to be counted happens within `measuredPart`, once for each part, in the order in which they are listed.

            Examples:
              coterie-dev parts --list
              coterie-dev parts --only get --times 100
            """)

    @Option(help: ArgumentHelp("Only this part.", valueName: "name")) var only: String?
    @Option(help: ArgumentHelp("How often each part's loop runs.", valueName: "count")) var times = 1
    @Flag(help: "Only say what there is: a name and how many operations its loop has, a line each.") var list = false

    func validate() throws {
        let names = Part.all.map(\.name)
        if let only, !names.contains(only) {
            throw ValidationError("--only \(only): there are \(names.joined(separator: ", "))")
        }
        try require("times", times, atLeast: 1)
    }

    func run() throws {
        for part in Part.all where only ?? part.name == part.name {
            if list {
                Output.standard.line("\(part.operations)\t\(part.name)")
                continue
            }
            let loop = try part.prepare()
            // Once before: what is made at the first use is not the part's.
            try loop()
            try measuredPart(loop, times)
        }
    }
}

/// Profilers know it by its name.
@inline(never)
func measuredPart(_ loop: () throws -> Void, _ times: Int) throws {
    for _ in 0 ..< times { try loop() }
}

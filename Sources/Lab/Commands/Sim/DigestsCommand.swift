// `coterie sim digests`: the digests of a few seeds, to be compared between builds and machines: a run that depends on
// how the compiler optimises, or on the order of a hash table, shows here.

import ArgumentParser
import CoterieCommandSupport
import CoterieServer
import CoterieSimulation
import Foundation

struct DigestsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "digests", abstract: "Print the digests of the first seeds, or compare them with a file.",
        discussion: """
            Examples:
              coterie sim digests > digests.txt
              coterie sim digests --compare digests.txt
            """)

    @Option(help: ArgumentHelp("How many seeds, from 1 on.", valueName: "count")) var seeds: UInt64 = 24
    @Option(help: ArgumentHelp("A file with the digests that are wanted.", valueName: "file"), completion: .file())
    var compare: String?

    func validate() throws { try require("seeds", seeds, in: 1 ... 100_000) }

    func run() throws {
        guard let compare else {
            for line in try SeedDigests.lines(seeds) { Output.standard.line(line) }
            return
        }
        let text: String
        do { text = try UserFile.text(at: compare, limit: 16 << 20) } catch { throw CommandFailure(error) }
        let wanted = text.split(whereSeparator: \.isNewline).map(String.init)
        guard !wanted.isEmpty else {
            throw CommandFailure(.badData, "\(compare): has no digests, so nothing was compared")
        }
        let found = try SeedDigests.lines(UInt64(wanted.count))
        let differing = zip(wanted, found).filter { $0 != $1 }
        guard !differing.isEmpty else {
            return Output.standard.line("\(found.count) seeds have the digests of \(compare)")
        }
        for (wanted, found) in differing { Output.standard.line("wanted \(wanted), found \(found)") }
        throw CommandFailure(
            .runsDiffer,
            """
            \(differing.count) of \(found.count) seeds have other digests than in \(compare)
            where the store or the simulator was changed on purpose, write them anew:
              \(ProgramName.text) sim digests > \(compare)
            """)
    }
}

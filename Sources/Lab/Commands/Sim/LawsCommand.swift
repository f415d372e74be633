// `coterie sim laws`: the laws of the replicated types on very many random histories, in the optimised binary.

import ArgumentParser
import CoterieCommandSupport
import CoterieLaws
import CoterieServer

struct LawsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "laws", abstract: "Check the merge properties of the replicated types on random histories.",
        discussion: """
            Replicas perform operations, retry them elsewhere, merge, restart, and hear of single events twice and \
            out of order. Merges must be commutative, associative and idempotent, replicas that saw the same events \
            must be equal, and the value must be that of a specification which knows nothing of merges. A history \
            that violates a property is shrunk and printed, and the exit code is 20.

            Examples:
              coterie sim laws
              coterie sim laws --histories 1000000 --from 5000000
            """)

    @Option(help: ArgumentHelp("How many histories, of all types together.", valueName: "count"))
    var histories = 100_000
    @Option(help: ArgumentHelp("The first seed.", valueName: "number")) var from: UInt64 = 1

    /// Histories that one task checks.
    private static let share = 500

    func validate() throws {
        try require("histories", histories, in: 1 ... 100_000_000)
    }

    func run() async throws {
        let types = ResolverLaws.builtIn
        let each = (histories - 1) / types.count + 1
        var reports = [LawReport](repeating: LawReport(), count: types.count)
        do {
            try await withThrowingTaskGroup(of: (Int, LawReport).self) { tasks in
                for start in stride(from: 0, to: each, by: Self.share) {
                    for (index, type) in types.enumerated() {
                        let count = min(Self.share, each - start)
                        tasks.addTask { (index, try type.check(histories: count, seed: from &+ UInt64(start))) }
                    }
                }
                for try await (index, report) in tasks { reports[index].add(report) }
            }
        } catch let breach as LawBreach {
            throw CommandFailure(.promiseBroken, "\(breach)")
        }
        var table = Columns([
            ("TYPE", .left), ("HISTORIES", .right), ("EVENTS", .right), ("MERGES", .right), ("ALONE", .right),
            ("REPEATED", .right), ("REFUSED", .right), ("FOLDS", .right), ("RESTARTS", .right),
        ])
        for (type, report) in zip(types, reports) { table.add([type.name] + Self.cells(report)) }
        let all = reports.reduce(into: LawReport()) { $0.add($1) }
        table.add(["all"] + Self.cells(all))
        for line in table.lines(on: .standard) { Output.standard.line(line) }
        Output.standard.line("all properties hold")
    }

    private static func cells(_ report: LawReport) -> [String] {
        [
            report.histories, report.events, report.merges, report.deltas, report.repeats, report.refusals,
            report.folds, report.restarts,
        ].map { grouped($0) }
    }
}

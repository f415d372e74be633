// `coterie lab paper`: published figures, found again.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoterieServer

struct LabPaperCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "paper",
        abstract: "Reproduce published results (PBS, Dynamo).",
        discussion: """
            pbs: Bailis et al., "Probabilistically Bounded Staleness", VLDB 2012, table 4. dynamo: DeCandia et al., \
            "Dynamo", SOSP 2007, figures 6 and 8 and table 2.

            Examples:
              coterie lab paper pbs
              coterie lab paper dynamo
            """,
        subcommands: [LabPaperPBSCommand.self, LabPaperDynamoCommand.self])
}

struct LabPaperPBSCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pbs",
        abstract: "Reproduce the PBS paper's latency and staleness of four production systems.",
        discussion: """
            The 99.9th percentiles for N = 3, with the printed ones in parentheses. The printed time after which 99.9 % \
            of reads are fresh is the first point of a grid that reached it, and lies below the true quantile. The exit \
            code is 24 where a latency is more than 2 % from the printed one, the share of reads that are fresh at once \
            more than 0.3 points, or one read is stale although R + W > N.

            Examples:
              coterie lab paper pbs
              coterie lab paper pbs --trials 1000000 --json
            """)

    // The slowest figure of the table rests on one trial in a thousand, and that one varies by itself: a million trials know
    // it to 5 %.
    @Option(help: ArgumentHelp("Trials for each system.", valueName: "count")) var trials = 10_000_000
    @Option(help: ArgumentHelp("The random seed.", valueName: "number")) var seed: UInt64 = 1
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("trials", trials, in: TrialOptions.allowedTrials)
    }

    func run() async throws {
        let crew = TrialCrew(trials: trials, seed: seed)
        var found: [StalenessComparison] = []
        for profile in LatencyProfile.published {
            let comparison = StalenessComparison(try await crew.run(profile, n: 3))
            found.append(comparison)
            if !json { for line in lines(comparison) { Output.standard.line(line) } }
        }
        let disagreements = found.flatMap(\.disagreements)
        if json {
            Output.standard.line(try JSONText.of(found))
        } else {
            for line in StalenessComparison.plot(found).lines { Output.standard.line(line) }
        }
        if !json, disagreements.isEmpty {
            Output.standard.line(
                "verdict: the paper's figures: latencies within 2 %, reads that are fresh at once within 0.3 points, none stale "
                    + "where quorums meet")
        }
        if !disagreements.isEmpty {
            throw CommandFailure(.expectationFailed, disagreements.joined(separator: "\n"))
        }
    }

    private func lines(_ comparison: StalenessComparison) -> [String] {
        func beside(_ value: Double, _ printed: Double) -> String {
            "\(Figures.milliseconds(value)) (\(Figures.milliseconds(printed)))"
        }
        var columns = Columns([
            ("R", .right), ("W", .right), ("READ ms", .right), ("WRITE ms", .right), ("99.9 % FRESH AFTER ms", .right),
        ])
        for row in comparison.rows {
            columns.add([
                "\(row.r)", "\(row.w)", beside(row.read, row.readPrinted), beside(row.write, row.writePrinted),
                beside(row.visibility.value, row.visibilityPrinted),
            ])
        }
        let output = Output.standard
        let fresh = Figures.percent(comparison.freshAtOnce.value)
        return [
            output.styled(comparison.profile, .bold)
                + "  at R = W = 1, \(fresh) % of reads are fresh at once "
                + "(\(Figures.short(comparison.freshAtOncePrinted * 100)))"
        ] + columns.lines(on: output) + [""]
    }
}

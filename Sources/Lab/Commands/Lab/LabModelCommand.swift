// `coterie lab model`: latency and staleness as the WARS model predicts them.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives

struct LabModelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "model",
        abstract: "Predict latency and staleness of quorums from message delays.",
        discussion: """
            A read is fresh where it sees the last write that was acknowledged before it began. The model (WARS) draws \
            what each message takes; nothing fails and nothing is repaired. Where R + W > N every read is fresh. \
            This is the paper's store, in which every request goes to all replicas; coterie lab advise models Coterie.

            Examples:
              coterie lab model --latency lnkd-disk --n 3 --all
              coterie lab model --latency wan --r 1 --w 2 --at 10ms,100ms
              coterie lab model --r 2 --w 2 --ordered
              coterie lab model --latency mine.json --all --json
            """)

    @OptionGroup var latency: LatencyOptions
    @Option(help: ArgumentHelp("Replicas of each key, 1 to 32.", valueName: "count")) var n = 3
    @Option(help: ArgumentHelp("Replicas that must answer a read (default: 1).", valueName: "count")) var r: Int?
    @Option(help: ArgumentHelp("Replicas that must acknowledge a write (default: 1).", valueName: "count")) var w: Int?
    @Flag(help: "Every R and W.") var all = false
    @Flag(help: "Also predict ordered commands.") var ordered = false
    @Option(
        help: ArgumentHelp("How long after a write's acknowledgement to look, up to 8 times.", valueName: "time,time"))
    var at = TimesFlag(times: [.zero, .milliseconds(10)])
    @OptionGroup var trials: TrialOptions
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("n", n, in: QuorumTrials.replicas)
        for (name, value) in [("r", r), ("w", w)] {
            guard let value else { continue }
            if !(1 ... n).contains(value) { throw ValidationError("--\(name) \(value): allowed are 1 to --n, \(n)") }
            if all { throw ValidationError("--\(name) \(value): --all shows every one") }
        }
    }

    private struct Report: Encodable {
        let profile: LatencyProfile
        let seed: UInt64
        let choices: [QuorumForecast]
        let ordered: OrderedForecast?
    }

    func run() async throws {
        let profile = try latency.profile()
        let found = try await trials.run(profile, n: n)
        let times = at.times.map { $0.inMilliseconds }
        let quorums = all ? (1 ... n).flatMap { r in (1 ... n).map { (r, $0) } } : [(r ?? 1, w ?? 1)]
        let choices = quorums.map { QuorumForecast(found, r: $0.0, w: $0.1, at: times) }
        let forecast = ordered ? OrderedForecast(try await trials.runOrdered(profile, n: n)) : nil
        if json {
            let report = Report(profile: profile, seed: trials.seed, choices: choices, ordered: forecast)
            Output.standard.line(try JSONText.of(report))
        } else {
            let more = forecast.map { OrderedText.lines([$0], on: .standard) } ?? []
            for line in lines(choices, profile, times) + more { Output.standard.line(line) }
        }
    }

    private func lines(_ choices: [QuorumForecast], _ profile: LatencyProfile, _ times: [Double]) -> [String] {
        var columns = Columns(
            [("R", .right), ("W", .right), ("READ p50", .right), ("p99", .right), ("p99.9 ms", .right)]
                + [("WRITE p50", .right), ("p99", .right), ("p99.9 ms", .right)]
                + times.map { ("FRESH " + ($0 == 0 ? "" : "after ") + Figures.time($0), .right) }
                + [("99.9 % FRESH AFTER", .right)])
        for choice in choices {
            let latencies = [choice.read, choice.write].flatMap { [$0.p50, $0.p99.value, $0.p999.value] }
            columns.add(
                ["\(choice.r)", "\(choice.w)"] + latencies.map(Figures.milliseconds)
                    + choice.freshness.map { Figures.share($0.fresh) } + [
                        LabText.time(choice.visibility)
                    ])
        }
        let title =
            "\(profile.name), n=\(n), \(grouped(choices.first?.trials ?? 0)) trials, seed \(trials.seed)"
            + "; FRESH counts one read of each write, begun so long after its acknowledgement, with 95 % intervals"
        return [Output.standard.styled(title, .dim)] + columns.lines(on: .standard)
    }
}

/// `10ms,1s` on the command line.
struct TimesFlag: ExpressibleByArgument, Sendable {
    let times: [TimeSpan]

    init(times: [TimeSpan]) { self.times = times }

    init?(argument: String) {
        let times = argument.split(separator: ",").map { TimeFlag(argument: String($0))?.span }
        guard (1 ... 8).contains(times.count), !times.contains(nil) else { return nil }
        self.times = times.compactMap(\.self)
    }

    var defaultValueDescription: String { times.map(SettingText.text(of:)).joined(separator: ",") }
}

/// Words that the laboratory's commands share.
enum LabText {
    /// The title of a column.
    static let staleOverall = "STALE, \(SettingResult.allReads.title)"

    /// A time in milliseconds with half of its interval, where that is seen: `53.4 ± 2.0 ms`.
    static func time(_ estimate: Estimate) -> String {
        let half = (estimate.high - estimate.low) / 2
        guard estimate.value > 0 else { return "0 ms" }
        return half < 0.005 * estimate.value
            ? "\(Figures.milliseconds(estimate.value)) ms"
            : "\(Figures.milliseconds(estimate.value)) ± \(Figures.milliseconds(half)) ms"
    }
}

// `coterie lab simulate`: production's code in virtual time, beside the model, on the same delays.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieServer
import CoterieSimulation

struct LabSimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Compare the model's staleness with that of simulated nodes.",
        discussion: """
            The nodes run the code that serves in production. Every message between them takes one of 20,000 latencies \
            drawn from the writes of --latency; the model draws from the same ones. Each write is read once, through \
            another node, so that nothing is repaired.

            Examples:
              coterie lab simulate
              coterie lab simulate --latency ymmr --w 2 --reads 5000 --at 0ms,20ms,200ms
            """)

    @OptionGroup var latency: LatencyOptions
    @Option(help: ArgumentHelp("Replicas, and nodes, 1 to 9.", valueName: "count")) var n = 3
    @Option(help: ArgumentHelp("Replicas that must answer a read.", valueName: "count")) var r = 1
    @Option(help: ArgumentHelp("Replicas that must acknowledge a write.", valueName: "count")) var w = 1
    @Option(help: ArgumentHelp("How long after a write's acknowledgement to read.", valueName: "time,time"))
    var at = TimesFlag(times: [0, 1, 2, 5, 10, 20].map { .milliseconds($0) })
    @Option(help: ArgumentHelp("Reads for each time, 1 to 100000.", valueName: "count")) var reads = 2_000
    @Option(help: ArgumentHelp("The random seed.", valueName: "number")) var seed: UInt64 = 1

    func validate() throws {
        for (name, value, allowed) in [
            ("n", n, 1 ... 9), ("r", r, 1 ... n), ("w", w, 1 ... n), ("reads", reads, 1 ... 100_000),
        ]
        where !allowed.contains(value) {
            throw ValidationError("--\(name) \(value): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
        }
    }

    func run() async throws {
        let drawn = LatencySampler(try latency.profile().w).draw(20_000, seed: seed)
        let samples = LatencyDistribution.samples(drawn)
        let profile = LatencyProfile(
            name: "drawn", w: samples, a: samples, r: samples, s: samples,
            coordinator: .replica(acknowledges: .constant(0.01)))
        let model = try await TrialCrew(trials: 1_000_000, seed: seed).run(profile, n: n)
        let delays = model.freshnessDelays(r: r, w: w)
        var run = FreshnessRun(delays: drawn.map { Int64($0 * 1e6) }, times: at.times, trials: reads)
        (run.n, run.r, run.w) = (n, r, w)
        let found: [FreshnessRun.Point]
        do {
            found = try run.run(seed: seed)
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        var columns = Columns([("AFTER", .left), ("READS", .right), ("SIMULATED", .right), ("MODEL", .right)])
        var squares = 0.0
        for point in found {
            let after = Double(point.after.nanoseconds) / 1e6
            let share = Double(point.fresh) / Double(max(point.reads, 1))
            let predicted = delays.share(upTo: after).value
            squares += (share - predicted) * (share - predicted)
            columns.add(
                [Figures.time(after), "\(point.reads)"] + [share, predicted].map { Figures.percent($0) + " %" })
        }
        for line in columns.lines(on: .standard) { Output.standard.line(line) }
        let error = (squares / Double(found.count)).squareRoot()
        Output.standard.line("the root of the mean squared difference is \(Figures.decimal(error * 100, 2)) points")
    }
}

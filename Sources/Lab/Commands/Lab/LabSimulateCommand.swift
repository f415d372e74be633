// `coterie lab simulate`: production's code in virtual time, beside the model, on the same delays.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing

struct LabSimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Compare the model's staleness with that of simulated nodes.",
        discussion: """
            The nodes run the code that serves in production. Every message between them takes one of 20,000 latencies \
            drawn from the writes of --latency; the model of lab advise and lab run draws from the same ones. Each write \
            is read once, through a random node, so that nothing is repaired.

            Examples:
              coterie lab simulate
              coterie lab simulate --latency ymmr --w 2 --reads 5000 --at 0ms,20ms,200ms
              coterie lab simulate --w local_quorum --zones 2 --zone-delay 50ms
            """)

    @OptionGroup var latency: LatencyOptions
    @Option(help: ArgumentHelp("Replicas, and nodes, 1 to 9.", valueName: "count")) var n = 3
    @Option(help: ArgumentHelp("Replicas that must answer a read.", valueName: "quorum")) var r = QuorumFlag(
        quorum: .count(1))
    @Option(help: ArgumentHelp("Replicas that must acknowledge a write.", valueName: "quorum")) var w = QuorumFlag(
        quorum: .count(1))
    @Option(help: ArgumentHelp("Zones that the nodes are spread over.", valueName: "count")) var zones = 1
    @Option(help: ArgumentHelp("What a message between zones takes more, one way.", valueName: "time")) var zoneDelay:
        TimeFlag?
    @Option(help: ArgumentHelp("How long after a write's acknowledgement to read.", valueName: "time,time"))
    var at = TimesFlag(times: [0, 1, 2, 5, 10, 20].map { .milliseconds($0) })
    @Option(help: ArgumentHelp("Reads for each time, 1 to 100000.", valueName: "count")) var reads = 2_000
    @Option(help: ArgumentHelp("The random seed.", valueName: "number")) var seed: UInt64 = 1

    func validate() throws {
        try require("n", n, in: 1 ... 9)
        for (name, value) in [("r", r.quorum.resolved(n: n)), ("w", w.quorum.resolved(n: n)), ("zones", zones)] {
            try require(name, value, in: 1 ... n)
        }
        try require("reads", reads, in: 1 ... 100_000)
        if let zoneDelay, !(.zero ... .milliseconds(200)).contains(zoneDelay.span) {
            throw ValidationError("--zone-delay \(zoneDelay): allowed are 0 to 200ms")
        }
    }

    func run() async throws {
        var check = ModelCheck(times: at.times, reads: reads)
        (check.latency, check.n, check.r, check.w) = (latency.latency, n, r.quorum, w.quorum)
        (check.zones, check.zoneDelay, check.seed) = (zones, zoneDelay?.span, seed)
        let rows = try await check.run()
        var columns = Columns([("AFTER", .left), ("READS", .right), ("STALE, SIMULATED", .right), ("MODEL", .right)])
        for row in rows {
            columns.add(
                [Figures.time(row.after.inMilliseconds), "\(row.reads)"]
                    + [row.simulated, row.modelled].map(Figures.share))
        }
        let output = Output.standard
        for line in columns.lines(on: output) { output.line(line) }
        output.line(
            output.styled(
                "of one read for each write, begun so long after its acknowledgement; with 95 % intervals", .dim))
        let error = (rows.reduce(0) { $0 + $1.difference * $1.difference } / Double(rows.count)).squareRoot()
        output.line("the root of the mean squared difference is \(Figures.decimal(error * 100, 2)) points")
    }
}

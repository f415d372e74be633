// `coterie lab paper dynamo`: three figures of Dynamo's paper, each with a plot and a verdict.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoterieRing
import CoterieServer
import CoterieSimulation

struct LabPaperDynamoCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dynamo",
        abstract: "Reproduce the Dynamo paper's load balance and client-driven coordination.",
        discussion: """
            Placement: efficiency is the mean load of a node divided by the greatest, where all keys are equally popular. \
            Dynamo went from random tokens (1) over equal partitions with random tokens (2) to as many equal partitions \
            for each node (3); this store computes the owners of equal partitions. All have as many partitions as tokens.

            Imbalance: nodes whose load is more than 15 % from the mean, while the number of popular keys grows to its peak.

            Coordination: production's client and nodes in virtual time, R = W = 2, messages as of lnkd-ssd: once the \
            client sends to owners, once to any node, and once to any node behind a load balancer.

            Examples:
              coterie lab paper dynamo
              coterie lab paper dynamo --nodes 10 --rings 1000
            """)

    @Option(help: ArgumentHelp("Nodes, 3 to 100.", valueName: "count")) var nodes = 30
    @Option(help: ArgumentHelp("Rings drawn for each figure, 1 to 100000.", valueName: "count")) var rings = 200
    @Option(help: ArgumentHelp("Simulated requests, 100 to 1000000.", valueName: "count")) var requests = 6_000
    @Option(help: ArgumentHelp("The random seed.", valueName: "number")) var seed: UInt64 = 1
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        for (name, value, allowed) in [
            ("nodes", nodes, 3 ... 100), ("rings", rings, 1 ... 100_000), ("requests", requests, 100 ... 1_000_000),
        ] where !allowed.contains(value) {
            throw ValidationError("--\(name) \(value): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
        }
    }

    private struct Report: Encodable {
        let partitioning: PartitioningComparison
        let imbalance: LoadImbalance
        let coordination: [CoordinationFigures]
    }

    func run() throws {
        let partitioning = PartitioningComparison(
            nodes: nodes, replicas: 3, tokens: [1, 2, 4, 8, 16, 32, 64, 128], rings: rings, seed: seed)
        if !json { show(partitioning) }
        let imbalance: LoadImbalance
        let coordination: [CoordinationFigures]
        do throws(LayoutError) {
            imbalance = try LoadImbalance(nodes: nodes, rings: rings, seed: seed)
            if !json { show(imbalance) }
            let drawn = LatencySampler(LatencyProfile.lnkdSSD.w).draw(20_000, seed: seed)
            var run = CoordinationRun(delays: drawn.map { Int64($0 * 1e6) })
            run.requests = requests
            let server = try run.run(knowsOwners: false, seed: seed)
            coordination = [
                CoordinationFigures("client", try run.run(knowsOwners: true, seed: seed)),
                CoordinationFigures("server", server),
                CoordinationFigures("balancer", Self.behindBalancer(server, drawn)),
            ]
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        if json {
            Output.standard.line(
                try JSONText.of(Report(partitioning: partitioning, imbalance: imbalance, coordination: coordination)))
        } else {
            show(coordination)
        }
    }

    /// With two more ways, there and back: Dynamo's clients reached a node through a load balancer.
    private static func behindBalancer(
        _ latencies: CoordinationRun.Latencies, _ drawn: [Double]
    ) -> CoordinationRun.Latencies {
        var latencies = latencies
        for index in latencies.reads.indices { latencies.reads[index] += way(2 * index, drawn) }
        for index in latencies.writes.indices { latencies.writes[index] += way(2 * index + 1, drawn) }
        return latencies
    }

    private static func way(_ index: Int, _ drawn: [Double]) -> Double {
        drawn[2 * index % drawn.count] + drawn[(2 * index + 1) % drawn.count]
    }

    private func show(_ title: String, _ columns: Columns, _ plot: [String], _ verdict: String) {
        let output = Output.standard
        output.line(output.styled(title, .bold))
        for line in columns.lines(on: output) + [""] + plot { output.line(line) }
        output.line("verdict: \(verdict)")
        output.line()
    }

    private func show(_ found: PartitioningComparison) {
        var columns = Columns([
            ("TOKENS OF EACH NODE", .right), ("1 RANDOM TOKENS", .right), ("2 EQUAL PARTITIONS", .right),
            ("3 EQUAL SHARES", .right), ("COTERIE", .right),
        ])
        for row in found.rows {
            columns.add(["\(row.tokens)"] + row.efficiencies.map { $0.map { Figures.decimal($0, 3) } ?? "-" })
        }
        func needed(_ strategy: PartitioningStrategy) -> String {
            found.tokens(of: strategy, toReach: 0.9).map { "\($0)" } ?? "more than 128"
        }
        show(
            "Placement: efficiency of \(nodes) nodes, N = 3, mean of \(rings) rings", columns, found.plot.lines,
            "strategy 3 is the best of Dynamo's, as printed; for 0.9 a node needs \(needed(.randomTokens)) tokens by "
                + "strategy 1, \(needed(.equalPartitions)) by 2, \(needed(.equalShares)) by 3, \(needed(.coterie)) here"
        )
    }

    private func show(_ found: LoadImbalance) {
        var columns = Columns([
            ("LOAD", .right), ("POPULAR KEYS", .right), ("OUT OF BALANCE, RANDOM TOKENS", .right), ("COTERIE", .right),
        ])
        for row in found.rows {
            columns.add(
                [Figures.percent(row.load) + " %", "\(row.popularKeys)"]
                    + [row.randomTokens, row.coterie].map { Figures.decimal($0 * 100, 1) + " %" })
        }
        let plot = TextPlot(
            [
                TextPlot.Series(
                    "\(found.tokens) random tokens each", found.rows.map { ($0.load * 100, $0.randomTokens) }),
                TextPlot.Series("Coterie", found.rows.map { ($0.load * 100, $0.coterie) }),
            ], title: "load, % of the peak; nodes out of balance",
            y: 0 ... max(0.1, found.rows.map(\.randomTokens).max() ?? 0))
        let (low, high) = (found.rows[0].randomTokens, found.rows[found.rows.count - 1].randomTokens)
        show(
            "Imbalance: nodes more than 15 % from the mean load", columns, plot.lines,
            "it \(low > high ? "falls" : "does not fall") as load grows eightfold, from \(Figures.decimal(low * 100, 0)) % to "
                + "\(Figures.decimal(high * 100, 0)) % of nodes (printed: about 20 % and 10 %); with computed owners only "
                + "chance is left")
    }

    private static let words = [
        "client": "the client", "server": "whichever node is asked", "balancer": "a node behind a load balancer",
    ]

    private func show(_ found: [CoordinationFigures]) {
        var columns = Columns([
            ("WHO FINDS THE OWNERS", .left), ("READ mean", .right), ("p99.9 ms", .right), ("WRITE mean", .right),
            ("p99.9 ms", .right),
        ])
        let longest = found.flatMap { [$0.readMean, $0.writeMean] }.max() ?? 1
        var bars: [String] = []
        for one in found {
            columns.add(
                [Self.words[one.by] ?? one.by]
                    + [one.readMean, one.read999, one.writeMean, one.write999].map(Figures.milliseconds))
            for (kind, mean) in [("reads ", one.readMean), ("writes", one.writeMean)] {
                let bar = String(repeating: "█", count: max(1, Int((mean / longest * 48).rounded())))
                let name = one.by + String(repeating: " ", count: max(0, 8 - one.by.count))
                bars.append("\(name) \(kind) \(bar) \(Figures.milliseconds(mean)) ms")
            }
        }
        guard found.count == 3 else { return }
        let (client, server, balancer) = (found[0], found[1], found[2])
        func share(_ one: Double, _ other: Double) -> String { Figures.decimal(one / other * 100, 0) + " %" }
        show(
            "Coordination: latency by who finds the owners", columns, bars,
            "a client that knows the owners waits \(share(client.readMean, balancer.readMean)) as long for reads and "
                + "\(share(client.writeMean, balancer.writeMean)) for writes as one behind a load balancer (printed: 40 % and "
                + "47 %); without the balancer \(share(client.readMean, server.readMean)) and "
                + "\(share(client.writeMean, server.writeMean))")
    }
}

/// What clients waited, in milliseconds.
struct CoordinationFigures: Encodable {
    /// Who finds the owners: `client`, `server`, or `balancer`, a server behind one.
    let by: String
    let readMean: Double
    let read999: Double
    let writeMean: Double
    let write999: Double

    init(_ by: String, _ latencies: CoordinationRun.Latencies) {
        self.by = by
        (readMean, read999) = Self.figures(latencies.reads)
        (writeMean, write999) = Self.figures(latencies.writes)
    }

    private static func figures(_ latencies: [Double]) -> (mean: Double, p999: Double) {
        guard !latencies.isEmpty else { return (0, 0) }
        let rank = min(Int(Double(latencies.count) * 0.999), latencies.count - 1)
        return (latencies.reduce(0, +) / Double(latencies.count), latencies.sorted()[rank])
    }
}

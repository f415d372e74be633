// `coterie sim growth`: what members say to each other, and what that costs them, by the size of the cluster.

import ArgumentParser
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieSimulation

struct GrowthCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "growth", abstract: "Measure background traffic as a cluster grows.",
        discussion: """
            Simulates idle clusters and reports each member's traffic and CPU time per second. CPU time includes the \
            simulator's, so a real node needs less. Then one slot moves, and each member learns the new layout \
            versions. A run that would need more than 16 GiB, or more memory than the machine has, is refused.

            Examples:
              coterie sim growth
              coterie sim growth --nodes 10 --nodes 50 --json
            """)

    @Option(help: ArgumentHelp("The size of a cluster; may be repeated.", valueName: "count"))
    var nodes: [Int] = [10, 50, 100, 200]
    @Option(help: ArgumentHelp("Partitions of the ring (default: 256, or four for each node).", valueName: "count"))
    var partitions: Int?
    @Option(help: ArgumentHelp("Idle time, in virtual seconds.", valueName: "count")) var seconds = 10
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("partitions", partitions, in: LayoutLimits.partitions)
        try require("seconds", seconds, in: 1 ... 10_000)
        let limit = min(Self.maxBytes, FreeMemory.capacity)
        for count in nodes {
            try require("nodes", count, in: 4 ... 1_000)
            let needed = Self.estimatedBytes(nodes: count, partitions: partitions(for: count))
            guard needed <= limit else {
                throw ValidationError(
                    "--nodes \(count) with \(partitions(for: count)) partitions needs about \(needed >> 20) MiB of memory, "
                        + "and the limit is \(limit >> 20) MiB: give fewer --nodes or --partitions")
            }
        }
    }

    /// The most memory that a run may take, on any machine.
    private static let maxBytes = 16 << 30

    /// Each simulated node has a connection to every other, and layout tables with a cell for each partition and member.
    /// Fitted to two runs: 1.2 GB for 100 nodes with 4,096 partitions, and 15 GB for 1,000 nodes with 1,024.
    private static func estimatedBytes(nodes: Int, partitions: Int) -> Int {
        nodes * (nodes * (1_000 + 12 * partitions) + 1_700 * partitions)
    }

    private func partitions(for nodes: Int) -> Int { partitions ?? max(LayoutLimits.defaultPartitions, 4 * nodes) }

    func run() throws {
        var measured: [Row] = []
        var table = Columns(Row.titles)
        for count in nodes {
            let row = try measure(count)
            measured.append(row)
            table.add(row.cells)
        }
        if json {
            Output.standard.line(try JSONText.of(measured))
        } else {
            for line in table.lines(on: .standard) { Output.standard.line(line) }
        }
    }

    private func measure(_ count: Int) throws -> Row {
        let partitions = partitions(for: count)
        let cluster: GrowthRun
        do {
            cluster = try GrowthRun(nodes: count, partitions: partitions)
        } catch {
            throw CommandFailure(.usage, "--nodes \(count) --partitions \(partitions): \(error)")
        }
        let began = ProcessorClock.now
        let rest = cluster.rest(for: .seconds(Int64(seconds)))
        let processor = ProcessorClock.now - began
        let change = cluster.change()
        let share = Double(count * seconds)
        let sent = rest.values.reduce(SentMessages(), +)
        return Row(
            nodes: count, partitions: partitions, messagesPerSecond: Double(sent.messages) / share,
            bytesPerSecond: Double(sent.bytes) / share,
            processorMicrosecondsPerSecond: Double(processor) / 1_000 / share, layoutBytes: cluster.layoutBytes,
            layoutKnownMilliseconds: change.known.milliseconds, slotMovedMilliseconds: change.over.milliseconds,
            bytesPerMemberOfChange: Double(change.traffic.values.reduce(0) { $0 + $1.bytes }) / Double(count),
            ofChange: Dictionary(uniqueKeysWithValues: change.traffic.map { ("\($0.key)", Row.Kind($0.value)) }))
    }

    /// One cluster; all but the layout for each member.
    private struct Row: Encodable {
        let nodes: Int
        let partitions: Int
        let messagesPerSecond: Double
        let bytesPerSecond: Double
        let processorMicrosecondsPerSecond: Double
        let layoutBytes: Int
        let layoutKnownMilliseconds: Int64
        let slotMovedMilliseconds: Int64
        let bytesPerMemberOfChange: Double
        /// All that was said meanwhile, by kind, by all members together.
        let ofChange: [String: Kind]

        struct Kind: Encodable {
            let messages: Int
            let bytes: Int

            init(_ sent: SentMessages) { (messages, bytes) = (sent.messages, sent.bytes) }
        }

        static let titles: [(String, Columns.Alignment)] = [
            ("NODES", .right), ("PARTITIONS", .right), ("MESSAGES/S", .right), ("BYTES/S", .right),
            ("CPU/S", .right), ("LAYOUT", .right), ("KNOWN AFTER", .right), ("SLOT MOVED", .right),
            ("BYTES FOR IT", .right),
        ]

        var cells: [String] {
            [
                grouped(nodes), grouped(partitions), grouped(Int(messagesPerSecond)), grouped(Int(bytesPerSecond)),
                "\(grouped(Int(processorMicrosecondsPerSecond))) µs",
                "\(grouped(layoutBytes)) B", "\(grouped(Int(layoutKnownMilliseconds))) ms",
                "\(grouped(Int(slotMovedMilliseconds))) ms", grouped(Int(bytesPerMemberOfChange)),
            ]
        }
    }
}

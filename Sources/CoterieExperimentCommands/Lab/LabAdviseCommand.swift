// `coterie lab advise`: which quorums keep what somebody needs.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieServer

struct LabAdviseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "advise",
        abstract: "Recommend quorums that meet your latency, staleness and failure targets.",
        discussion: """
            Latencies are predicted as by `coterie lab model`, what is left after a loss is found by trying each loss on \
            the layout of such a cluster. Without a limit nothing is asked of that figure. READABLE and WRITABLE are the \
            shares of keys that quorums are found for, on average, while nodes and zones are down as often as \
            --node-down and --zone-down say, each independently of the others. --live takes nodes, zones and \
            latencies from a cluster that runs: its nodes remember how long their peers take to answer.

            A second table predicts ordered commands, such as conditional writes. It does not change the exit code.

            Examples:
              coterie lab advise --p99-read 10ms --stale 0.1% --within 50ms --survive zone
              coterie lab advise --latency wan --stale 0 --survive node
              coterie lab advise --n 1..5 --nodes 9 --zones 3 --survive two-nodes
              coterie lab advise --live --stale 1% --p99-read 5ms
            """)

    @Option(name: .customLong("p99-read"), help: ArgumentHelp("The longest 99 % of reads may take.", valueName: "time"))
    var read: TimeFlag?
    @Option(
        name: .customLong("p99-write"), help: ArgumentHelp("The longest 99 % of writes may take.", valueName: "time"))
    var write: TimeFlag?
    @Option(
        help: ArgumentHelp(
            "The share of reads that may miss an acknowledged write; 0 requires R + W > N.",
            valueName: "percent"
        ))
    var stale: PercentFlag?
    @Option(help: ArgumentHelp("Measure staleness this long after a write's acknowledgement.", valueName: "time"))
    var within = TimeFlag(span: .zero)
    @Option(help: "What may be lost while every key can be read and written: nothing, node, two-nodes, zone.")
    var survive = ToleratedLoss.nothing
    @Option(help: ArgumentHelp("How much of the time a node is down.", valueName: "percent"))
    var nodeDown = PercentFlag(share: 0.01)
    @Option(help: ArgumentHelp("How much of the time a zone is down as a whole.", valueName: "percent"))
    var zoneDown = PercentFlag(share: 0.001)
    @OptionGroup var latency: LatencyOptions
    @Flag(help: "Ask the running cluster for its latencies, nodes and zones.") var live = false
    @OptionGroup var cluster: ClusterOptions
    @Option(help: ArgumentHelp("Replicas to consider, a number or a range.", valueName: "count|from..to"))
    var n = CountsFlag(counts: 3 ... 3)
    @Option(help: ArgumentHelp("Nodes of the cluster.", valueName: "count")) var nodes = 6
    @Option(help: ArgumentHelp("Zones that they are spread over.", valueName: "count")) var zones = 3
    @Flag(help: "Also show choices that miss a target.") var all = false
    @OptionGroup var trials: TrialOptions
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("nodes", nodes, in: 1 ... 100)
        if !(1 ... nodes).contains(zones) {
            throw ValidationError("--zones \(zones): allowed are 1 to --nodes, \(nodes)")
        }
        if n.counts.lowerBound < 1 || n.counts.upperBound > min(nodes, 7) {
            throw ValidationError("--n \(n): allowed are 1 to \(min(nodes, 7)), and no more than there are nodes")
        }
    }

    func run() async throws {
        let running = live ? try await LiveCluster(cluster, replicas: n.counts.upperBound) : nil
        let profile = try running?.profile ?? latency.profile()
        var found: [QuorumTrials] = []
        let asksAll = running?.asksAll ?? true
        for n in n.counts {
            found.append(try await trials.run(profile, n: n, asksAll: asksAll))
            for w in 1 ... n {
                guard let spared = SparedReplicas(n: n, w: w, patience: running?.patience ?? 0) else { continue }
                found.append(try await trials.run(profile, n: n, asksAll: asksAll, sparing: spared))
            }
        }
        let layout = try running?.layout ?? imaginedLayout()
        let advice = Advice(found, on: layout, for: wish)
        var ordered: [OrderedChoice] = []
        for n in n.counts {
            ordered.append(OrderedChoice(try await trials.runOrdered(profile, n: n), on: layout, for: wish))
        }
        if json {
            Output.standard.line(try JSONText.of(AdviceText.Report(profile.name, advice, ordered)))
        } else {
            let text = AdviceText(output: .standard, advice: advice, ordered: ordered, wish: wish, showsAll: all)
            let zones = Set(layout.members.map(\.zone)).count
            let cluster = "\(Figures.count(layout.members.count, "node")) in \(Figures.count(zones, "zone"))"
            for line in text.lines(title: "latencies of \(profile.name), \(cluster)") { Output.standard.line(line) }
        }
        if advice.feasible.isEmpty { throw CommandFailure(.expectationFailed, "") }
    }

    private func imaginedLayout() throws -> Layout {
        do {
            return try Layout.ofEqualNodes(nodes, zones: zones, replicas: n.counts.upperBound)
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    private var wish: QuorumWish {
        func milliseconds(_ time: TimeFlag) -> Double { Double(time.span.nanoseconds) / 1e6 }
        return QuorumWish(
            read: read.map(milliseconds), write: write.map(milliseconds), stale: stale?.share,
            within: milliseconds(within), survive: survive,
            outages: Outages(member: nodeDown.share, zone: zoneDown.share))
    }
}

extension ToleratedLoss: ExpressibleByArgument {}

/// `0.1%` or `0.1` on the command line.
struct PercentFlag: ExpressibleByArgument, Sendable {
    let share: Double

    init(share: Double) { self.share = share }

    var defaultValueDescription: String { Figures.short(share * 100) + "%" }

    init?(argument: String) {
        let text = argument.hasSuffix("%") ? argument.dropLast() : argument[...]
        guard let percent = Double(text), (0 ... 100).contains(percent) else { return nil }
        share = percent / 100
    }
}

/// `3` or `1..3` on the command line.
struct CountsFlag: ExpressibleByArgument, Sendable, CustomStringConvertible {
    let counts: ClosedRange<Int>

    init(counts: ClosedRange<Int>) { self.counts = counts }

    init?(argument: String) {
        let ends = argument.split(separator: ".", omittingEmptySubsequences: true).map { Int($0) }
        let isRange = argument.contains("..")
        guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count == (isRange ? 2 : 1), first <= last
        else { return nil }
        counts = first ... last
    }

    var description: String {
        counts.count == 1 ? "\(counts.lowerBound)" : "\(counts.lowerBound)..\(counts.upperBound)"
    }
    var defaultValueDescription: String { description }
}

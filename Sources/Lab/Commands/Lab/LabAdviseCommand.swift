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
            Begins with one recommendation: the quickest setting that meets your limits, and if possible outlives a \
            node. Without --stale it is a setting that never reads stale. --apply makes it the default of a bucket type.

            Latencies and staleness are predicted by the model of coterie lab run, for the same load. What is left \
            after a loss is found by trying each loss on the layout of such a cluster. READABLE and WRITABLE are the \
            shares of keys that quorums are found for, on average, while nodes and zones are down as often as \
            --node-down and --zone-down say, each independently of the others. --live takes nodes, zones, latencies \
            and the current default from a cluster that runs: its nodes remember how long their peers take to answer.

            A second table predicts ordered commands, such as conditional writes. It does not change the exit code.

            Examples:
              coterie lab advise --p99-read 10ms --stale 0.1% --within 50ms --survive zone
              coterie lab advise --zones 2 --zone-delay 50ms --client-zone z1
              coterie lab advise --n 1..5 --nodes 9 --zones 3 --survive two-nodes
              coterie lab advise --live --apply
            """)

    @Option(name: .customLong("p99-read"), help: ArgumentHelp("The longest 99 % of reads may take.", valueName: "time"))
    var read: TimeFlag?
    @Option(
        name: .customLong("p99-write"), help: ArgumentHelp("The longest 99 % of writes may take.", valueName: "time"))
    var write: TimeFlag?
    @Option(
        help: ArgumentHelp(
            "The share of reads that may miss a write acknowledged --within before (default: recommend none that can).",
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
    @Option(help: ArgumentHelp("The bucket type whose default is shown, and changed by --apply.", valueName: "name"))
    var type = BucketType.defaultName
    @Flag(help: "Make the recommendation that type's default on the running cluster.") var apply = false
    @OptionGroup var load: LoadOptions
    @Option(
        help: ArgumentHelp(
            "Replicas to consider, a number or a range (default: the type's).", valueName: "count|from..to"))
    var n: CountsFlag?
    @Option(help: ArgumentHelp("Nodes of the cluster.", valueName: "count")) var nodes = 6
    @Option(help: ArgumentHelp("Zones that they are spread over (default: 3).", valueName: "count")) var zones: Int?
    @OptionGroup var zoning: ZoneOptions
    @Flag(help: "Also show choices that miss a target.") var all = false
    @OptionGroup var trials: TrialOptions
    @Flag(help: "Print one JSON object.") var json = false

    /// Processes and disks of a machine that nobody has measured, in milliseconds.
    private static let assumed = (hop: 0.1, fsync: 0.5)

    func validate() throws {
        try require("nodes", nodes, in: 1 ... 100)
        if let zones, !(1 ... nodes).contains(zones) {
            throw ValidationError("--zones \(zones): allowed are 1 to --nodes, \(nodes)")
        }
        // How many nodes a running cluster has is checked once it has answered.
        let most = live ? 7 : min(nodes, 7)
        if let n, n.counts.lowerBound < 1 || n.counts.upperBound > most {
            throw ValidationError("--n \(n): allowed are 1 to \(most), and no more than there are nodes")
        }
    }

    func run() async throws {
        let plan = try load.plan()
        let type = try await AdvisedType(type, on: cluster, asks: live || apply, replicas: min(3, nodes))
        let counts = n?.counts ?? type.n ... type.n
        let site = try await site(replicas: max(counts.upperBound, type.n))
        try zoning.check(against: site.layout.members.map(\.zone))
        let model = AdviceModel(site: site, plan: plan, wish: wish, trials: trials)
        let advice = try await model.advice(for: counts, current: type.defaults)
        var text = AdviceText(
            site: site, plan: plan, wish: wish, type: type, advice: advice,
            ordered: try await model.ordered(for: counts),
            measuring: advice.recommendation.flatMap { command(measuring: $0, on: site, plan) })
        if apply, let choice = advice.recommendation {
            try await type.apply(choice)
            text.isApplied = true
        }
        for line in json ? [try JSONText.of(AdviceReport(text))] : text.lines(showingAll: all, on: .standard) {
            Output.standard.line(line)
        }
        if advice.feasible.isEmpty { throw CommandFailure(.expectationFailed, "") }
        if apply, !text.isApplied { throw CommandFailure(.expectationFailed, "nothing was applied: \(advice.reason)") }
    }

    private func site(replicas: Int) async throws -> AdviceModel.Site {
        if live {
            let running = try await LiveCluster(cluster, replicas: replicas, zoneDelay: zoning.zoneDelay?.span)
            return AdviceModel.Site(
                latency: running.layout.clusterName, remark: "as its nodes have measured them", layout: running.layout,
                times: running.times, zoneDelay: running.zoneDelay)
        }
        let profile = try latency.profile()
        let network = LabNetwork(profile, zoneDelay: zoning.zoneDelay?.span)
        let layout: Layout
        do {
            layout = try Layout.ofEqualNodes(nodes, zones: zones ?? min(3, nodes), replicas: replicas)
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        var times = network.times.following(nodes: nodes)
        (times.hop, times.fsync) = (.constant(Self.assumed.hop), .constant(Self.assumed.fsync))
        return AdviceModel.Site(
            latency: profile.name,
            remark: "plus \(Figures.time(Self.assumed.hop)) a hop and \(Figures.time(Self.assumed.fsync)) an fsync",
            layout: layout, times: times, zoneDelay: network.zoneDelay)
    }

    /// The `lab run` that measures what was predicted; nil if it cannot.
    private func command(measuring choice: QuorumChoice, on site: AdviceModel.Site, _ plan: LabPlan) -> String? {
        guard !live, LabRunCommand.allowedNodes.contains(nodes) else { return nil }
        let quorums = choice.quorums
        let sweep = quorums.isLocal ? "local=true" : "r=\(quorums.r),w=\(quorums.w)"
        guard !quorums.isLocal || quorums.r == quorums.w, !choice.isOrdered, choice.floors == QuorumFloors() else {
            return nil
        }
        let words = [
            "coterie lab run --sweep n=\(quorums.n),\(sweep),sloppy=\(choice.sloppy) --nodes \(nodes)",
            "--zones \(site.zones) --latency \(latency.latency.shellQuoted)", load.words(plan),
        ]
        return (words + zoning.words).joined(separator: " ")
    }

    private var wish: QuorumWish {
        var wish = QuorumWish(
            read: read?.span.inMilliseconds, write: write?.span.inMilliseconds, stale: stale?.share,
            within: within.span.inMilliseconds, survive: survive,
            outages: Outages(member: nodeDown.share, zone: zoneDown.share))
        wish.clientZone = zoning.clientZone
        return wish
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

// `coterie lab run`: what quorums cost and give on real processes.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieSimulation
import CoterieTransport
import Foundation
import NIOPosix

struct LabRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Measure latency and staleness of quorums on a cluster of real processes.",
        discussion: """
            Brings up a cluster of its own in a temporary directory, and measures one setting after the other. Requests \
            arrive at random at a given rate, whatever the answers do; latency counts from the moment a request was due. \
            A read is stale where it missed a write that was acknowledged before it began.

            On one machine messages take next to no time, and next to nothing is stale: --latency makes those between \
            nodes take as long as the writes of another system, and compares the measurement with the model.

            Workloads are YCSB's: a (half updates), b (5 % updates), c (reads alone), d (5 % inserts, the newest are \
            read), f (half read, change, write), or a file of YCSB's. --faults injects the faults of a scenario file, \
            and uses its nodes, zones and settings but not its requests.

            After each setting report.html, results.json, results.csv and latencies.hlog are written; Ctrl-C leaves \
            those of the settings that were measured.

            Examples:
              coterie lab run --sweep n=3,r=1..2,w=1..2 --duration 10s
              coterie lab run --sweep n=3,r=2,w=2,ordered=both
              coterie lab run --sweep n=3,r=2,w=2,local=both --zones 2 --zone-delay 50ms
              coterie lab run --workload ycsb-b --rate 1000 --latency none
              coterie lab run --faults Scenarios/Lab/AZoneDies.yaml
            """)

    @Option(
        help: ArgumentHelp(
            "The settings to try; sloppy=true, false or both says whether fallbacks count, "
                + "local=true, false or both whether R and W are local_quorum, and "
                + "ordered=true, false or both whether requests are ordered commands.",
            valueName: "n=3,r=1..3,w=1..3"))
    var sweep = "n=3,r=1..3,w=1..3"
    @Option(
        help: ArgumentHelp(
            "Nodes of the cluster, 1 to 15 (default: 5, or those of --faults).", valueName: "count"))
    var nodes: Int?
    @Option(
        help: ArgumentHelp(
            "Zones that they are spread over (default: those of --faults; 3 if zones are apart; else 1).",
            valueName: "count"))
    var zones: Int?
    @OptionGroup var zoning: ZoneOptions
    @OptionGroup var load: LoadOptions
    @Option(
        help: ArgumentHelp("A scenario file with faults to inject.", valueName: "file"),
        completion: .file(extensions: ["yaml"]))
    var faults: String?
    @Option(help: ArgumentHelp("How long each setting is measured.", valueName: "time"))
    var duration = TimeFlag(span: .seconds(10))
    @Option(help: ArgumentHelp("Bytes of each value (default: the workload's, or 100).", valueName: "bytes"))
    var valueSize: Int?
    @Option(help: ArgumentHelp("How long a request may take.", valueName: "time"))
    var timeout = TimeFlag(span: .seconds(5))
    @Option(
        help: ArgumentHelp(
            "What messages between nodes take: \(LatencyOptions.names), a file as for coterie lab model, or none.",
            valueName: "name|file|none"))
    var latency = LatencyProfile.lnkdDisk.name
    @Option(help: ArgumentHelp("The random seed for requests and arrivals.", valueName: "number")) var seed: UInt64 = 1
    @Option(help: ArgumentHelp("As for coterie local up; 0 takes free ports.", valueName: "port")) var basePort = 0
    @Flag(help: "Record a history for each setting, for coterie history judge.") var history = false
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Where results go; those of an earlier run are replaced.", valueName: "dir"),
        completion: .directory)
    var output = "lab-results"

    static let allowedNodes = 1 ... 15

    func validate() throws {
        try require("nodes", nodes, in: Self.allowedNodes)
        if basePort != 0 { try require("base-port", basePort, in: 2_000 ... 64_000) }
        try require("value-size", valueSize, in: 0 ... 1 << 20)
        for (name, time) in [("duration", duration), ("timeout", timeout)] where time.span <= .zero {
            throw ValidationError("--\(name): more than 0")
        }
    }

    func run() async throws {
        let choice = try choose()
        let sweep = choice.sweep
        var results = LabResults(
            command: command(choice), seed: seed, workload: choice.plan.workload, nodes: choice.zones.count,
            rate: load.rate,
            latency: choice.network.profile?.name, planned: sweep.settings.count)
        results.faults = choice.faults?.scenario.title
        if !choice.plan.clientZones.isEmpty {
            results.zones = LabNetwork.words(
                zones: Set(choice.zones).count, delay: choice.network.zoneDelay, clientZone: zoning.clientZone)
        }
        let folder = LabFolder(path: output)
        let run = LabRun(choice.plan, sweep, results: results, folder: folder, output: .error)
        try run.prepare()
        let most = sweep.settings.map(\.n).max() ?? 1
        let stage = try DemoStage(
            name: "lab", allowsFaults: true, nodes: choice.zones.count, replicas: most, basePort: basePort
        ) { file in
            for (index, zone) in choice.zones.enumerated() { file.cluster.members[index].zone = zone }
            try choice.faults?.apply(to: &file)
        }
        let cluster = LabCluster(
            stage: stage, group: MultiThreadedEventLoopGroup(numberOfThreads: 1),
            network: choice.network, faults: choice.faults)
        let problem = await Self.outcome(of: run, on: cluster)
        await cluster.clear()
        for line in LabRunText(results: run.results, folder: folder).lines(on: .standard) { Output.standard.line(line) }
        if let problem { throw problem }
    }

    @inline(never)
    private static func outcome(of run: LabRun, on cluster: LabCluster) async -> (any Error)? {
        do {
            try await SignalWatch().interrupting { try await run.perform(on: cluster) }
            return nil
        } catch {
            return error
        }
    }
}

// MARK: What was asked for

extension LabRunCommand {
    /// Everything that is decided before anything starts.
    private struct Choice {
        let faults: LabFaults?
        /// Of each node.
        let zones: [String]
        let sweep: Sweep
        let network: LabNetwork
        let plan: LabPlan
    }

    private func choose() throws -> Choice {
        let faults = try faults.map { try LabFaults(file: $0) }
        let nodes = nodes ?? faults?.scenario.cluster.nodes ?? 5
        if let faults, let told = self.faults {
            if nodes != faults.scenario.cluster.nodes {
                throw CommandFailure(
                    .usage, "--nodes \(nodes): \(told) has \(faults.scenario.cluster.nodes); leave --nodes out")
            }
            if faults.length >= duration.span {
                throw CommandFailure(
                    .usage,
                    "--duration \(duration): the last step of \(told) begins after "
                        + "\(SettingText.text(of: faults.length)); measure for longer")
            }
        }
        let sweep: Sweep
        do throws(RejectedText) {
            sweep = try Sweep(self.sweep, nodes: nodes)
        } catch {
            throw CommandFailure(.usage, "--sweep \(self.sweep) \(error.reason)")
        }
        let network = try network()
        let zones = try zoneNames(of: nodes, faults, network)
        try zoning.check(against: zones)
        return Choice(faults: faults, zones: zones, sweep: sweep, network: network, plan: try plan(zones: zones))
    }

    private func network() throws -> LabNetwork {
        let network = LabNetwork(
            latency == "none" ? nil : try LatencyOptions.profile(latency), zoneDelay: zoning.zoneDelay?.span)
        if let problem = LinkFault.problem(of: network.times.farWay) {
            throw CommandFailure(.usage, "--latency \(latency): \(problem)")
        }
        return network
    }

    /// The zone of each node.
    private func zoneNames(of nodes: Int, _ faults: LabFaults?, _ network: LabNetwork) throws -> [String] {
        if let named = faults?.scenario.cluster.zones, !named.isEmpty {
            guard let zones else { return named }
            throw CommandFailure(.usage, "--zones \(zones): the file of --faults names the zones; leave --zones out")
        }
        let count = zones ?? (network.zoneDelay > 0 ? min(3, nodes) : 1)
        guard (1 ... nodes).contains(count) else {
            throw CommandFailure(.usage, "--zones \(count): allowed are 1 to the number of nodes, \(nodes)")
        }
        return (0 ..< nodes).map { Layout.zone(ofEqualNode: $0, zones: count) }
    }

    private func plan(zones: [String]) throws -> LabPlan {
        var plan = try load.plan()
        plan.valueSize = valueSize ?? plan.workload.valueSize ?? plan.valueSize
        (plan.duration, plan.timeout) = (duration.span, timeout.span)
        (plan.seed, plan.keepsHistory) = (seed, history)
        if Set(zones).count > 1 { plan.clientZones = zoning.clientZone.map { [$0] } ?? zones }
        return plan
    }

    /// To measure the same again.
    private func command(_ choice: Choice) -> String {
        var words = ["coterie lab run --sweep \(sweep) --nodes \(choice.zones.count)"]
        if let zones { words.append("--zones \(zones)") }
        words += zoning.words + [load.words(choice.plan)]
        if let faults { words.append("--faults \(faults.shellQuoted)") }
        words.append("--duration \(duration) --timeout \(timeout) --value-size \(choice.plan.valueSize)")
        words.append("--latency \(latency.shellQuoted) --seed \(seed)")
        if history { words.append("--history") }
        return words.joined(separator: " ")
    }
}

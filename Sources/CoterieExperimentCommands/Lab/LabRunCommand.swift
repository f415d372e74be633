// `coterie lab run`: what quorums cost and give on real processes.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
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
              coterie lab run --workload ycsb-b --rate 1000 --latency none
              coterie lab run --faults Scenarios/Lab/AZoneDies.yaml
            """)

    @Option(
        help: ArgumentHelp(
            "The settings to try; sloppy=true, false or both says whether fallbacks count, and "
                + "ordered=true, false or both whether requests are ordered commands.",
            valueName: "n=3,r=1..3,w=1..3"))
    var sweep = "n=3,r=1..3,w=1..3"
    @Option(
        help: ArgumentHelp(
            "Nodes of the cluster, 1 to 15 (default: 5, or those of --faults).", valueName: "count"))
    var nodes: Int?
    @Option(
        help: ArgumentHelp("What clients do: ycsb-a, b, c, d, f, or a file.", valueName: "name|file"),
        completion: .list(RequestMix.core.map(\.name)))
    var workload = RequestMix.a.name
    @Option(
        help: ArgumentHelp("A scenario file with faults to inject.", valueName: "file"),
        completion: .file(extensions: ["yaml"]))
    var faults: String?
    @Option(help: ArgumentHelp("How long each setting is measured.", valueName: "time"))
    var duration = TimeFlag(span: .seconds(10))
    @Option(help: ArgumentHelp("Requests a second.", valueName: "requests")) var rate = 300.0
    @Option(help: ArgumentHelp("Keys (default: the workload's, or 100).", valueName: "count")) var keys: Int?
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
    @Flag(help: "Record a history for each setting, for coterie history judge.") var history = false
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Where results go; those of an earlier run are replaced.", valueName: "dir"),
        completion: .directory)
    var output = "lab-results"

    func validate() throws {
        let ranges: [(String, Int?, ClosedRange<Int>)] = [
            ("nodes", nodes, 1 ... 15), ("keys", keys, 2 ... 1_000_000), ("value-size", valueSize, 0 ... 1 << 20),
        ]
        for (name, value, allowed) in ranges {
            try require(name, value, in: allowed)
        }
        if !(rate > 0 && rate <= 100_000) { throw ValidationError("--rate \(rate): more than 0, up to 100000") }
        for (name, time) in [("duration", duration), ("timeout", timeout)] where time.span <= .zero {
            throw ValidationError("--\(name): more than 0")
        }
    }

    func run() async throws {
        let choice = try choose()
        let sweep = choice.sweep
        var results = LabResults(
            command: command(choice), seed: seed, workload: choice.workload, nodes: choice.nodes, rate: rate,
            latency: choice.latency?.name, planned: sweep.settings.count)
        results.faults = choice.faults?.scenario.title
        let folder = LabFolder(path: output)
        let run = LabRun(choice.plan, sweep, latency: choice.latency, results: results, folder: folder, output: .error)
        try run.prepare()
        let most = sweep.settings.map(\.n).max() ?? 1
        let stage = try DemoStage(name: "lab", allowsFaults: true, nodes: choice.nodes, replicas: most) { file in
            // The model's reads ask all replicas, its writes reach all at once, and so do these.
            file.set("replication.hedgeAfter", to: "0s")
            file.set("transport.patience", to: "0s")
            try choice.faults?.apply(to: &file)
        }
        let cluster = LabCluster(
            stage: stage, group: MultiThreadedEventLoopGroup(numberOfThreads: 1),
            delay: choice.latency?.w, faults: choice.faults)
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
        let workload: RequestMix
        let faults: LabFaults?
        let nodes: Int
        let sweep: Sweep
        let latency: LatencyProfile?
        let plan: LabPlan
    }

    private func choose() throws -> Choice {
        let workload = try RequestMix.chosen(by: self.workload)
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
        return Choice(
            workload: workload, faults: faults, nodes: nodes, sweep: sweep, latency: try profile(),
            plan: plan(workload))
    }

    private func profile() throws -> LatencyProfile? {
        guard latency != "none" else { return nil }
        let profile = try LatencyOptions.profile(latency)
        if let problem = LinkFault.problem(of: profile.w) {
            throw CommandFailure(.usage, "--latency \(latency): \(problem)")
        }
        return profile
    }

    private func plan(_ workload: RequestMix) -> LabPlan {
        var plan = LabPlan()
        plan.workload = workload
        plan.keys = keys ?? workload.keys ?? plan.keys
        plan.valueSize = valueSize ?? workload.valueSize ?? plan.valueSize
        (plan.rate, plan.duration, plan.timeout) = (rate, duration.span, timeout.span)
        (plan.seed, plan.keepsHistory) = (seed, history)
        return plan
    }

    /// To measure the same again.
    private func command(_ choice: Choice) -> String {
        var words = ["coterie lab run --sweep \(sweep) --nodes \(choice.nodes)"]
        words.append("--workload \(workload.shellQuoted)")
        if let faults { words.append("--faults \(faults.shellQuoted)") }
        words.append("--duration \(duration) --rate \(Figures.short(rate)) --timeout \(timeout)")
        words.append("--keys \(choice.plan.keys) --value-size \(choice.plan.valueSize)")
        words.append("--latency \(latency.shellQuoted) --seed \(seed)")
        if history { words.append("--history") }
        return words.joined(separator: " ")
    }
}

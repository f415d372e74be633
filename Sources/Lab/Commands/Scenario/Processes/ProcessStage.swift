// The stage of real processes: a cluster in a temporary directory, in which a scenario's timeline is played in real time.
// Whatever happens, no process and, unless it is to be kept, no file stays behind.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieHistory
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieServer
import CoterieSimulation
import CoterieWire
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// Plays scenarios on processes of this machine.
struct ProcessStage: Sendable {
    /// 0 takes free ports.
    var basePort = 0
    /// Whether data and logs are left behind.
    var keepsData = false
    /// The program that nodes are started with; nil: this one.
    var executable: String?
    /// Where progress is shown; nil: nowhere.
    var progress: Output?

    /// Plays one scenario. `Interrupted` is thrown after everything is cleared away.
    func play(_ scenario: Scenario, seed: UInt64, isTraced: Bool) async throws -> ScenarioResult {
        let cluster = try cluster(for: scenario)
        let signals = SignalWatch()
        do {
            let result = try await signals.interrupting {
                try await play(scenario, on: cluster, seed: seed, isTraced: isTraced)
            }
            await clear(cluster)
            return result
        } catch {
            await clear(cluster)
            throw error
        }
    }

    /// The cluster's definition and directory, which is new each time; nothing runs yet.
    func cluster(for scenario: Scenario) throws -> LocalCluster {
        guard let base = basePort == 0 ? PortCheck.freeBasePort(nodes: scenario.cluster.nodes) : basePort else {
            throw CommandFailure(
                .unreachable, "found no \(2 * scenario.cluster.nodes) free ports in a row for the nodes")
        }
        let path = URL(fileURLWithPath: NSTemporaryDirectory())
            .appendingPathComponent("coterie-scenario-\(getpid())-\(UUID().uuidString)").path
        let directory = LocalDirectory(path)
        let file = try ClusterFile(scenario, basePort: base)
        try directory.write(file)
        // A scenario's commands run in this directory, and find the cluster without `--data`.
        try FileManager.default.createSymbolicLink(
            atPath: "\(path)/\(KnownCluster.defaultDirectory)", withDestinationPath: ".")
        var cluster = LocalCluster(directory: directory, file: file)
        if let executable { cluster.executable = executable }
        return cluster
    }

    private func clear(_ cluster: LocalCluster) async {
        await cluster.kill(cluster.members)
        // Commands may have added nodes, and made clusters in folders of their own.
        for folder in (try? FileManager.default.contentsOfDirectory(atPath: cluster.directory.path)) ?? [] {
            guard
                let made = try? LocalCluster(
                    in: LocalDirectory("\(cluster.directory.path)/\(folder)/\(KnownCluster.defaultDirectory)"))
            else {
                continue
            }
            await made.kill(made.members)
        }
        if keepsData {
            Output.error.line("data and logs are in \(cluster.directory.path)")
        } else {
            try? FileManager.default.removeItem(atPath: cluster.directory.path)
        }
    }

    private func play(
        _ scenario: Scenario, on cluster: LocalCluster, seed: UInt64, isTraced: Bool
    ) async throws -> ScenarioResult {
        let begin = ContinuousClock().now
        let startup = LocalStartup(cluster: cluster, output: .nowhere)
        try await startup.start(cluster.members)
        let layout = try Layout(first: cluster.file.cluster)
        let plan = scenario.workload ?? .nobody
        let clients = try BlackBoxClients(
            count: plan.clients, seeds: layout.members.map(\.peer), doors: layout.members.map(\.peer),
            clusterName: layout.clusterName)
        let recorder = HistoryRecorder(rules: layout.rules(isDurable: scenario.cluster.durability == .fsync))
        let play = ProcessPlay(
            scenario: scenario, plan: plan, cluster: cluster, layout: layout, clients: clients, recorder: recorder,
            seed: seed)
        do {
            try await CheckProgress(output: progress, load: play.load).during(scenario.title, seconds: nil) {
                try await play.run()
            }
            let result = try await judge(play, seed: seed, since: begin, isTraced: isTraced)
            await clients.close()
            return result
        } catch {
            await clients.close()
            throw error
        }
    }

    /// Heals everything, lets the cluster come to rest, and holds what was seen to the laws and the expectations.
    private func judge(
        _ play: ProcessPlay, seed: UInt64, since begin: ContinuousClock.Instant, isTraced: Bool
    ) async throws -> ScenarioResult {
        let scenario = play.scenario
        var result = ScenarioResult(scenario: scenario, stage: .processes, seed: seed)
        var finalState = FinalState()
        if play.hasHistory {
            try await play.comeToRest()
            let final = await play.finalReading.read()
            try Task.checkCancellation()
            let history = play.recorder.history
            let verdict = BlackBoxVerdict(
                history, layout: play.layout, final: final, lostDisks: play.lostDisks, rottenDisks: play.rottenDisks,
                maximumSiblings: play.maximumSiblings)
            result.violations = verdict.violations.map { $0.excerpt(of: history) }
            result.pending = verdict.pending
            finalState = final.final
            result.count(history)
        }
        result.unmet = play.unmet(finalState)
        let calls = play.calls.record
        result.requests += calls.answered + calls.failed
        result.ok += calls.answered
        result.unknown += calls.failed
        result.measurements = calls.measurements
        let elapsed = ContinuousClock().now - begin
        result.time = .milliseconds(Int64(elapsed.seconds * 1_000))
        if isTraced { result.trace = play.trace }
        return result
    }
}

extension Output {
    /// What is written here is dropped.
    static let nowhere = Output(descriptor: -1, isTerminal: false, environment: [:])
}

extension ClusterFile {
    /// A scenario's cluster on this machine: node i listens on the base port + i, and for HTTP on + 1000 + i.
    init(_ scenario: Scenario, basePort base: Int) throws {
        let cluster = scenario.cluster
        let members = (1 ... cluster.nodes).map { index in
            Member(
                number: MemberNumber(UInt32(index)), name: "n\(index)",
                zone: cluster.zones.indices.contains(index - 1) ? cluster.zones[index - 1] : Member.defaultZone,
                peer: Endpoint(host: "127.0.0.1", port: base + index),
                http: Endpoint(host: "127.0.0.1", port: base + 1_000 + index))
        }
        // Commands and foreign clients expect the bucket types of `coterie local up`.
        let standard = scenario.hasCalls ? ClusterDefinition.standardBucketTypes(replicas: cluster.replicas) : []
        let types = cluster.types + standard.filter { type in !cluster.types.contains { $0.name == type.name } }
        self.init(
            cluster: ClusterDefinition(
                name: "scenario", partitions: cluster.partitions, replicas: cluster.replicas, members: members,
                bucketTypes: types.isEmpty ? nil : types),
            settings: try scenario.nodeSettings())
    }
}

// The cluster of a measurement: processes in a temporary directory, whose messages to each other may be made to take as long as those
// of a production system.

import CoterieClient
import CoterieHistory
import CoterieLab
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieTransport
import NIOCore
import NIOPosix

/// Runs measurements on one cluster, each with a client of its own.
struct LabCluster: Sendable {
    let stage: DemoStage
    let group: MultiThreadedEventLoopGroup
    let network: LabNetwork
    var faults: LabFaults?

    private static let warming = TimeSpan.seconds(1)

    /// Starts the nodes.
    func start() async throws {
        let cluster = stage.cluster
        try await LocalStartup(cluster: cluster, output: .nowhere).start(cluster.members)
        guard network.addsDelays else { return }
        for member in cluster.members {
            try await ClusterFaults(cluster: cluster).change(at: member) { table in
                for other in cluster.members where other.name != member.name {
                    guard let fault = network.fault(from: member, to: other) else { continue }
                    table[FaultyLinkName(.to, .member(other.name))] = fault
                }
            }
        }
    }

    /// Loads a fresh bucket and measures one setting on it. Ended early where the task is cancelled: what was measured until
    /// then is returned.
    func measure(_ setting: QuorumSetting, _ plan: LabPlan, bucket: String) async throws -> LabRecord {
        let workload = LabWorkload(plan, setting, bucket: bucket)
        let targets = workload.zones.flatMap { repeatElement(plan.target(stage.cluster.members, in: $0), count: 2) }
        let rule = BucketRule(n: setting.n, kind: .siblings, sloppy: setting.sloppy ?? true)
        let recorder = plan.keepsHistory ? HistoryRecorder(rules: ["n\(setting.n)": rule]) : nil
        return try await NativeClient(targets, on: group.next()).closing { client in
            var record = try await measure(workload, plan, client, recorder)
            record.history = recorder?.history
            return record
        }
    }

    private func measure(_ workload: LabWorkload, _ plan: LabPlan, _ client: NativeClient, _ recorder: HistoryRecorder?)
        async throws -> LabRecord
    {
        func scan(_ keys: SequenceWorkload) async throws {
            await Load(keys, through: client, arrival: .closed(sessions: 64), history: recorder).run()
            if let failure = keys.failure { throw failure }
        }
        func run(for span: TimeSpan, seed: UInt64) async -> LoadRecord {
            workload.resetRecord()
            let load = Load(workload, through: client, arrival: .open(rate: plan.rate), history: recorder, seed: seed)
            return await load.run(duration: span)
        }
        try await scan(workload.loading())
        // What is asked first takes longer: connections are made, memory is fetched.
        _ = await run(for: Self.warming, seed: plan.seed &+ 1)
        let owners = try await client.layout.map { layout in
            KeyOwners(layout: layout, groups: workload.keys.map { Int(layout.partition(for: $0).rawValue) })
        }
        try Task.checkCancellation()
        let before = await LabCounters(of: stage.cluster)
        let play = try faults.map { try LabFaultPlay($0, on: stage.cluster, network: network, seed: plan.seed) }
        let begin = ContinuousClock().now
        let breaking = play.map { play in Task { try await play.run() } }
        let measured = await run(for: plan.duration, seed: plan.seed)
        breaking?.cancel()
        let broken = await breaking?.result
        await play?.close()
        var record = workload.record
        (record.owners, record.errors) = (owners, measured.errors.mapValues { $0.count })
        record.cost = await LabCounters(of: stage.cluster).cost(since: before, requests: record.requests)
        record.faults = play?.noted(since: begin) ?? []
        // Whoever is told to end does not wait until all is healed.
        guard !Task.isCancelled else { return record }
        if case .failure(let error) = broken, !(error is CancellationError) { throw error }
        try await play?.heal()
        if plan.keepsHistory || play != nil {
            try await scan(workload.countingLosses())
            record.lost = workload.record.lost
        }
        return record
    }

    /// Ends all processes and removes their data.
    func clear() async {
        await stage.clear(keep: false)
        try? await group.shutdownGracefully()
    }
}

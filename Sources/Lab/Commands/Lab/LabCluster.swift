// The cluster of a measurement: processes in a temporary directory, whose messages to each other may be made to take as long as those
// of a production system.

import CoterieClient
import CoterieLab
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
        let loop = group.next()
        let seeds = stage.cluster.members.map(\.peer)
        let clients = try await loop.submit {
            func client(in zone: String?) -> LoopClient {
                let client = LoopClient(seeds: seeds, settings: plan.clientSettings(in: zone), eventLoop: loop)
                client.start()
                return client
            }
            let zones: [String?] = plan.clientZones.isEmpty ? [nil] : Set(plan.clientZones).sorted()
            return zones.map { LabWorker.Clients(zone: $0, writer: client(in: $0), reader: client(in: $0)) }
        }.get()
        let worker = LabWorker(plan, setting, bucket: bucket, clients: clients)
        let result: Result<LabRecord, any Error>
        do {
            result = .success(try await measure(plan, worker, on: loop))
        } catch {
            result = .failure(error)
        }
        for client in clients.flatMap({ [$0.writer, $0.reader] }) { try await Self.close(client, on: loop) }
        return try result.get()
    }

    private func measure(_ plan: LabPlan, _ worker: LabWorker, on loop: any EventLoop) async throws -> LabRecord {
        _ = try await Self.outcome(of: worker, on: loop) { $0.load() }.get()
        // What is asked first takes longer: connections are made, memory is fetched.
        _ = try await Self.outcome(of: worker, on: loop) { $0.measure(for: Self.warming) }.get()
        try Task.checkCancellation()
        let before = await LabCounters(of: stage.cluster)
        let play = try faults.map { try LabFaultPlay($0, on: stage.cluster, network: network, seed: plan.seed) }
        let begin = ContinuousClock().now
        let breaking = play.map { play in Task { try await play.run() } }
        let measured = await Self.outcome(of: worker, on: loop) { $0.measure(for: plan.duration) }
        breaking?.cancel()
        let broken = await breaking?.result
        await play?.close()
        var record = try measured.get()
        record.cost = await LabCounters(of: stage.cluster).cost(since: before, requests: record.requests)
        record.faults = play?.noted(since: begin) ?? []
        // Whoever is told to end does not wait until all is healed.
        guard !Task.isCancelled else { return record }
        if case .failure(let error) = broken, !(error is CancellationError) { throw error }
        try await play?.heal()
        if plan.keepsHistory || play != nil {
            let end = try await Self.outcome(of: worker, on: loop) { $0.conclude() }.get()
            (record.lost, record.history) = (end.lost, end.history)
        }
        return record
    }

    @inline(never)
    private static func outcome(
        of worker: LabWorker, on loop: any EventLoop,
        _ phase: @escaping @Sendable (LabWorker) -> EventLoopFuture<LabRecord>
    ) async -> Result<LabRecord, any Error> {
        let running = loop.flatSubmit { phase(worker) }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in running.whenComplete { continuation.resume(returning: $0) }
            }
        } onCancel: {
            loop.execute { worker.stop() }
        }
    }

    @inline(never)
    private static func close(_ client: LoopClient, on loop: any EventLoop) async throws {
        try await loop.flatSubmit {
            let closed = loop.makePromise(of: Void.self)
            client.close { closed.succeed() }
            client.abort()
            return closed.futureResult
        }.get()
    }

    /// Ends all processes and removes their data.
    func clear() async {
        await stage.clear(keep: false)
        try? await group.shutdownGracefully()
    }
}

// A run from the first connection to the report: one load on each thread.

import CoterieCommandSupport
import CoterieLoad
import CoteriePrimitives
import CoterieServer
import Histogram
import NIOCore
import NIOPosix

/// Connects, preloads, warms up and measures.
struct BenchRun {
    let plan: BenchPlan
    let processes: [NodeProcess]
    let showsProgress: Bool

    func perform() async throws -> BenchReport {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: plan.threads)
        let clients = group.makeIterator().enumerated().map { plan.target(ofThread: $0).client(on: $1) }
        let result: Result<BenchReport, any Error>
        do {
            result = .success(try await perform(through: clients))
        } catch let failure as LoadFailure {
            result = .failure(CommandFailure(.unreachable, failure.message))
        } catch {
            result = .failure(error)
        }
        for client in clients { await client.close() }
        try? await group.shutdownGracefully()
        return try result.get()
    }

    private func perform(through clients: [any LoadClient]) async throws -> BenchReport {
        for client in clients { try await client.awaitConnections(atMost: plan.connectionTimeout) }
        let layout = try await (clients[0] as? NativeClient)?.layout
        let signals = SignalWatch()
        let seeds = clients.indices.map { plan.seed &+ UInt64($0) &* 0x9e37_79b9 }
        let workloads = seeds.map { MixWorkload(plan.workload, seed: $0) }
        if plan.preloads { try await preload(workloads, through: clients, signals) }
        let loads = clients.indices.map {
            Load(workloads[$0], through: clients[$0], arrival: plan.arrival(ofThread: $0), seed: seeds[$0])
        }
        let outcome = try await showing(plan.title, of: loads, goal: plan.count) { await measure(loads, signals) }
        return BenchReport(plan: plan, layout: layout, processes: processes, outcome: outcome)
    }

    /// Each thread prepares its share of the keys, and then learns what the others have seen.
    private func preload(_ workloads: [MixWorkload], through clients: [any LoadClient], _ signals: SignalWatch)
        async throws
    {
        let (keys, threads) = (plan.workload.keys.count, plan.threads)
        let scans = workloads.enumerated().map { $1.preloading(stride(from: $0, to: keys, by: threads)) }
        let loads = zip(scans, clients).map {
            Load($0, through: $1, arrival: .closed(sessions: plan.loadedAtOnce / threads))
        }
        _ = try await showing("loading \(grouped(keys)) keys", of: loads, goal: keys, countsKeys: true) {
            try await signals.interrupting { await Self.run(loads) { await $0.run() } }
        }
        if let failure = scans.compactMap(\.failure).first {
            throw CommandFailure(.failed, "the keys cannot be loaded: \(failure)")
        }
        let seen = workloads[0].contexts.indices.map { workloads[$0 % threads].contexts[$0] }
        for workload in workloads { workload.contexts = seen }
    }

    /// A signal ends the measurement early.
    private func measure(_ loads: [Load], _ signals: SignalWatch) async -> BenchOutcome {
        let (warmup, duration, processes) = (plan.warmup, plan.count == nil ? plan.duration : nil, processes)
        let share = plan.count.map { ($0 - 1) / loads.count + 1 }
        let interruption = Task {
            guard await signals.listen().contains(where: { _ in true }) else { return false }
            for load in loads { load.stop() }
            return true
        }
        // CPU time is taken at the end of the measured time, not after the last straggler.
        let sampler = Task {
            try? await Task.sleep(for: .nanoseconds(warmup.nanoseconds))
            let before = ProcessorSample(processes)
            try? await Task.sleep(for: .nanoseconds(duration?.nanoseconds ?? .max / 4))
            return (before, ProcessorSample(processes))
        }
        let record = await Self.run(loads) { await $0.run(warmup: warmup, duration: duration, count: share) }
        sampler.cancel()
        interruption.cancel()
        let (before, after) = await sampler.value
        return BenchOutcome(record: record, before: before, after: after, isInterrupted: await interruption.value)
    }

    private static func run(_ loads: [Load], _ body: @escaping @Sendable (Load) async -> LoadRecord) async -> LoadRecord
    {
        await withTaskGroup(of: LoadRecord.self) { group in
            for load in loads { group.addTask { await body(load) } }
            return LoadRecord(sumOf: await group.reduce(into: [LoadRecord]()) { $0.append($1) })
        }
    }

    /// Shows one moving line while the body runs.
    private func showing<Value: Sendable>(
        _ title: String, of loads: [Load], goal: Int?, countsKeys: Bool = false, _ body: () async throws -> Value
    ) async throws -> Value {
        guard showsProgress else { return try await body() }
        return try await LiveLines.draw(on: .error, every: .milliseconds(500), while: body) { elapsed, sinceLast in
            var (intervals, total): ([LoadRecord], Int) = ([], 0)
            for load in loads {
                intervals.append(await load.takeInterval())
                let record = await load.record
                // A key may be both read and written.
                total += countsKeys ? Int(max(record.reads.totalCount, record.writes.totalCount)) : record.succeeded
            }
            let (output, interval) = (Output.error, LoadRecord(sumOf: intervals))
            let rate = Double(interval.succeeded) / max(sinceLast.seconds, 0.001)
            var parts = [output.styled(title, .dim), "\(Int(elapsed.seconds)) s", "\(grouped(Int(rate))) requests/s"]
            if interval.succeeded > 0 {
                let times = [50.0, 99].map { BenchReport.milliseconds(interval.latencies.valueAtPercentile($0)) }
                parts.append("p50 \(times[0]) ms, p99 \(times[1]) ms")
            }
            if let goal { parts.append("\(min(100, total * 100 / goal)) %") }
            if interval.failed > 0 { parts.append(output.styled("\(grouped(interval.failed)) failed", .red)) }
            return [parts.joined(separator: "  ")]
        }
    }
}

struct BenchOutcome: Sendable {
    let record: LoadRecord
    let before: ProcessorSample
    let after: ProcessorSample
    let isInterrupted: Bool
}

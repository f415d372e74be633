// What `coterie-dev rebalance` does, step by step.
//
// A class, and small functions that throw nothing: see `Addition`.

import CoterieClient
import CoterieCommandSupport
import CoterieExperimentCommands
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieHTTP
import CoterieRing
import CoterieServer
import CoterieWire
import Foundation
import NIOCore
import NIOPosix
import Synchronization

/// A cluster that grows and shrinks under load.
final class RebalanceStory: Sendable {
    private let directory: LocalDirectory
    private let load: SteadyLoad
    private let grow: Int
    private let shrink: Int
    private let kills: Bool
    private let holds: Bool
    private let output = Output.standard
    /// Keys with one writer each, which knows what was acknowledged: a few hundred requests a second.
    private let ledger = DemoLoad(keys: 2_000, pause: .milliseconds(50))
    private let bucket = "ledger-\(UInt64.random(in: .min ... .max))"
    /// The first thing that went wrong within a phase.
    private let trouble = Mutex<(any Error)?>(nil)

    init(directory: LocalDirectory, load: SteadyLoad, grow: Int, shrink: Int, kills: Bool, holds: Bool) {
        self.directory = directory
        self.load = load
        self.grow = grow
        self.shrink = shrink
        self.kills = kills
        self.holds = holds
    }

    /// Returns what was not as it must be.
    func play() async -> (any Error)? {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let failure = await play(on: group)
        try? await group.shutdownGracefully()
        return failure
    }

    @inline(never)
    private func play(on group: MultiThreadedEventLoopGroup) async -> (any Error)? {
        do {
            let rate = try await findRate()
            let crew = try await load.workers(at: rate, on: group)
            let client = try client()
            let running = Task { await ledger.run(client.bucket(bucket)) }
            let failure = await phases(crew)
            ledger.stop()
            await running.value
            try? await crew.close()
            if let failure { return failure }
            return await judge(client)
        } catch {
            return error
        }
    }

    @inline(never)
    private func client() throws -> CoterieClient {
        let cluster = try LocalCluster(in: directory)
        return try CoterieClient(
            configuration: .init(seeds: cluster.members.map(\.peer), clusterName: cluster.file.cluster.name))
    }

    @inline(never)
    private func findRate() async throws -> Double {
        let nodes = load.cluster.members.count
        let most = try await load.findMost()
        // Three tenths, with the ledger's requests; on a machine so slow that these are more than half of that, more.
        let rate = load.rate ?? max(most * 0.3 - ledger.highestRate, most * 0.15)
        output.line(
            "\(grouped(load.keys)) keys of \(load.valueSizes.lowerBound) to \(load.valueSizes.upperBound) bytes on \(nodes) nodes, "
                + "R=W=2; the most they take are \(grouped(Int(most))) requests/s")
        return rate
    }

    // MARK: Phases

    @inline(never)
    private func phases(_ crew: BenchCrew) async -> (any Error)? {
        let nodes = load.cluster.members.count
        let changes = [(nodes + grow, growNow, kills), (nodes + grow - shrink, shrinkNow, false)]
        var (present, refused, unknown) = (nodes, 0, 0)
        for (next, change, kills) in changes where next != present {
            guard let calm = await rest(crew, nodes: present), let moving = await measure(crew, holds: holds, change)
            else {
                return trouble.withLock { $0 }
            }
            tell(moving, "\(present) to \(next) nodes", over: calm)
            refused += moving.record.notApplied
            if !kills { unknown += moving.record.unknown }
            present = next
        }
        if unknown > 0 { return CommandFailure(.failed, "\(unknown) outcomes are unknown, though nobody was killed") }
        return refused == 0 ? nil : CommandFailure(.failed, "\(refused) requests were refused while slots moved")
    }

    private func tell(_ phase: SteadyPhase, _ title: String, over before: SteadyPhase? = nil) {
        output.line(phase.line(title, over: before))
        let details = [phase.course, phase.comparison, phase.machine.map { "  \($0.text)" }]
        for line in details.compactMap({ $0 }) { output.line(line) }
        for code in phase.record.errors.keys.sorted() {
            guard let (count, example) = phase.record.errors[code] else { continue }
            output.line("  \(grouped(count)) × \(code), for example: \(example)")
        }
    }

    /// While nothing moves, and nothing is left to remove of an earlier move: what a move is compared with.
    @inline(never)
    private func rest(_ crew: BenchCrew, nodes: Int) async -> SteadyPhase? {
        do {
            try await ClusterWatch(cluster: LocalCluster(in: directory)).removesLeftovers()
        } catch {
            trouble.withLock { $0 = $0 ?? error }
            return nil
        }
        let phase = await measure(crew) { await pause(self.load.calm) }
        if let phase { tell(phase, "\(nodes) nodes, no rebalance") }
        return phase
    }

    /// Measures while the body runs; nil where it went wrong.
    @inline(never)
    private func measure(_ crew: BenchCrew, holds: Bool = false, _ body: () async -> Void) async -> SteadyPhase? {
        let usual = holds ? await setBackgroundRate(nil) : nil
        let watch = SecondWatch(crew, hold: usual.map(holding))
        let before = MachineTime.now()
        do {
            let (record, span) = try await crew.run(during: body)
            let machine = before.flatMap { MachineTime.now()?.share(since: $0) }
            let seconds = await watch.end()
            return trouble.withLock { $0 == nil }
                ? SteadyPhase(record: record, span: span, seconds: seconds, machine: machine) : nil
        } catch {
            _ = await watch.end()
            trouble.withLock { $0 = $0 ?? error }
            return nil
        }
    }

    /// Holds what moves, or lets it go on at the usual rate.
    private func holding(orAt usual: Int) -> @Sendable (Bool) async -> Void {
        { isHeld in _ = await self.setBackgroundRate(isHeld ? 1 : usual) }
    }

    /// Sets how many records a second all nodes may move; one that does not answer now goes on as before.
    /// - Returns: what holds now; nil where none answers.
    @inline(never)
    private func setBackgroundRate(_ operations: Int?) async -> Int? {
        let change = BackgroundRateDescription(operationsPerSecond: operations)
        let answers = try? await known().setBackgroundRate(change)
        return answers?.lazy.compactMap(\.rate?.operationsPerSecond).first
    }

    private func known() throws -> KnownCluster {
        KnownCluster(file: try directory.read(), path: directory.clusterFile)
    }

    @inline(never)
    private func growNow() async {
        do {
            var arrivals = Arrivals(before: try await statuses())
            let added = try await LocalGrowth(directory: directory, output: output, indent: "  ").add(grow)
            if kills { arrivals = try await strike(added, arrivals) }
            try await follow(arrivals)
            try await tell(arrivals)
        } catch {
            trouble.withLock { $0 = $0 ?? error }
        }
    }

    @inline(never)
    private func shrinkNow() async {
        do {
            let oldest = try directory.read().nodes.prefix(shrink).map(\.name)
            let arrivals = Arrivals(before: try await statuses())
            try await LocalGrowth(directory: directory, output: output, indent: "  ").remove(oldest)
            try await tell(arrivals)
        } catch {
            trouble.withLock { $0 = $0 ?? error }
        }
    }

    @inline(never)
    private func statuses() async throws -> [NodeStatus] { try await LocalCluster(in: directory).statuses() }

    @inline(never)
    private func tell(_ arrivals: Arrivals) async throws {
        var arrivals = arrivals
        arrivals.see(try await statuses())
        output.line("  \(arrivals.text)")
    }

    @inline(never)
    private func follow(_ arrivals: Arrivals) async throws {
        try await HandoverWatch(cluster: known(), output: output, indent: "  ", arrivals: arrivals).follow()
    }

    /// The first node has proposed the layout; it and the second hand slots over, the first of the new ones takes some.
    @inline(never)
    private func strike(_ added: [Member], _ arrivals: Arrivals) async throws -> Arrivals {
        let cluster = try LocalCluster(in: directory)
        var arrivals = arrivals
        for member in Array(cluster.members.prefix(2)) + Array(added.prefix(1)) {
            await pause(.seconds(1))
            arrivals.see(await cluster.statuses())
            await cluster.kill([member])
            output.line("  \(member.name) is killed, when \(grouped(arrivals.objects)) objects have come")
            await pause(.milliseconds(500))
            try await ClusterWatch(cluster: cluster).start(member)
            output.line("  \(member.name) is back")
        }
        return arrivals
    }

    // MARK: The end

    /// Whether all that was acknowledged is there, on all owners alike.
    @inline(never)
    private func judge(_ client: CoterieClient) async -> (any Error)? {
        do {
            let watch = ClusterWatch(cluster: try LocalCluster(in: directory))
            try await watch.heals(within: .seconds(120))
            let failure = try await compare(client, watch)
            await client.close(grace: .zero)
            return failure
        } catch {
            return error
        }
    }

    @inline(never)
    private func compare(_ client: CoterieClient, _ watch: ClusterWatch) async throws -> (any Error)? {
        let tally = ledger.tally(of: 0)
        let (lost, unread) = await ledger.lost(client.bucket(bucket), options: DemoLoad.options)
        let keys = ledger.keys.map { key in
            ObjectKey(type: BucketType.defaultName, bucket: bucket, key: key)
        }
        let unequal = try await watch.unequal(keys, in: client.layout)
        output.line(
            "ledger: \(grouped(tally.writes)) writes and \(grouped(tally.reads)) reads; \(tally.failed) refused, "
                + "\(tally.unknown) unknown, \(tally.staleReads) stale; \(lost.count) lost, \(unequal.count) differ")
        if let first = lost.first { return CommandFailure(.promiseBroken, "lost: \(first)") }
        if tally.staleReads > 0 { return CommandFailure(.promiseBroken, "\(tally.staleReads) reads were stale") }
        if let unread { return CommandFailure(.notAtRest, "could not be read: \(unread)") }
        if let first = unequal.first { return CommandFailure(.notAtRest, "\(first) is not the same at all owners") }
        return tally.failed == 0 ? nil : CommandFailure(.failed, "refused: \(tally.firstFailure ?? "")")
    }
}

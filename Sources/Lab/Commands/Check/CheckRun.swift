// One run against a cluster that is there: load, rest, verdict.

import CoterieClient
import CoterieCommandSupport
import CoterieHistory
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieSimulation
import CoterieWire
import Foundation

struct CheckRun: Sendable {
    let plan: WorkloadPlan
    let seed: UInt64
    let seconds: Int
    let retention: Retention
    let patience: Duration
    /// The cluster, if `coterie local` runs it. Only then are its processes and Redis ports known.
    let local: LocalCluster?
    let security: ClientSecurity
    let disrupts: Bool
    /// Where progress is shown; nil: nowhere.
    let output: Output?

    struct Report: Sendable {
        let verdict: BlackBoxVerdict
        let tally: LoadRecord
        let races: ConditionRaces.Tally
        let numbers: NumberAudit?
        let seed: UInt64
        let keys: Int
        let elapsed: Duration
        /// Whether a signal ended the load early.
        let isInterrupted: Bool
    }

    /// A signal ends the load, and what was seen until then is judged; another one, or one at another time, ends all of it.
    func perform(seeds: [Endpoint], until signals: SignalWatch) async throws -> Report {
        let layout = try await signals.interrupting { try await learnLayout(seeds) }
        let clients = try BlackBoxClients(
            count: plan.clients, seeds: layout.members.map(\.peer), doors: layout.members.map(\.peer),
            clusterName: layout.clusterName, security: security)
        return try await clients.closing { try await perform(layout, $0, signals) }
    }

    private func learnLayout(_ seeds: [Endpoint]) async throws -> Layout {
        try await BlackBoxClients(count: 1, seeds: seeds, doors: [], security: security).closing {
            try await $0.layout()
        }
    }

    private func perform(
        _ layout: Layout, _ clients: BlackBoxClients, _ signals: SignalWatch
    ) async throws -> Report {
        for type in plan.bucketTypes where layout.bucketType(named: type) == nil {
            let known = layout.bucketTypes.map(\.name)
            throw CommandFailure(
                .usage,
                "there is no bucket type \"\(type)\"" + NearestName.suggestion(for: type, among: known)
                    + " (there are: \(known.joined(separator: ", ")))")
        }
        let recorder = HistoryRecorder(rules: layout.rules(isDurable: false), retention: retention)
        // What earlier runs have left there would be values that nobody has written.
        let bucket = "check-\(seed)-\(String(UInt64.random(in: .min ... .max), radix: 36))"
        let source = RequestSource(plan: plan, bucketTypes: layout.bucketTypes, bucket: bucket)
        let load = BlackBoxWorkload.load(of: source, recorder: recorder, clients: clients, seed: seed)
        let type = plan.bucketTypes.first { layout.bucketType(named: $0)?.kind.holdsContents == true }
        let races = ConditionRaces(
            through: clients, type: type ?? BucketType.defaultName, bucket: bucket + "-races", timeout: plan.timeout)
        let racing = Load(races, through: clients, arrival: .closed(sessions: 1))
        let numbers =
            layout.bucketType(named: "redis") == nil
            ? nil : local.map { OrderNumbers(key: bucket, through: $0.members) }
        let begin = ContinuousClock().now
        let progress = CheckProgress(output: output, load: load)
        let isInterrupted = try await progress.during("load", seconds: seconds) {
            async let running = load.run()
            async let raced = racing.run()
            async let drawing: Void? = numbers?.run()
            let isCut = try await isCutShort(by: signals)
            for load in [load, racing, numbers?.load] { load?.stop() }
            _ = await (running, raced, drawing)
            return isCut
        }
        if isInterrupted { Output.error.line("interrupted; checking the history so far (again to abort) …") }
        let elapsed = ContinuousClock().now - begin
        var verdict = try await signals.interrupting {
            let (last, final) = try await progress.during("the owners of every key are compared", seconds: nil) {
                try await finalState(of: source.keys, after: layout, recorder)
            }
            try Task.checkCancellation()
            let history = recorder.history
            return try await progress.during("checking the history", seconds: nil) {
                BlackBoxVerdict(
                    history, layout: last, first: layout, final: final,
                    maximumSiblings: Limits().maxSiblings * layout.replicas)
            }
        }
        verdict.wrongAnswers = races.tally.violations + (numbers?.audit.violations ?? [])
        return Report(
            verdict: verdict, tally: await load.record, races: races.tally, numbers: numbers?.audit, seed: seed,
            keys: source.keys.count, elapsed: elapsed, isInterrupted: isInterrupted)
    }

    /// Reads the keys from their present owners, once no slot moves any more.
    private func finalState(
        of keys: [ObjectKey], after first: Layout, _ recorder: HistoryRecorder
    ) async throws -> (Layout, FinalReading.Result) {
        let deadline = ContinuousClock().now + patience
        var layout = first
        while true {
            if let learnt = try? await learnLayout(layout.members.map(\.peer)), learnt.epoch >= layout.epoch {
                layout = learnt
            }
            if layout.moves.isEmpty { break }
            guard ContinuousClock().now < deadline else {
                return (layout, FinalReading.Result(pending: ["\(layout.moves.count) slots are still moving"]))
            }
            try await Task.sleep(for: .milliseconds(200))
        }
        let peers = layout.members.map(\.peer)
        let clients = try BlackBoxClients(
            count: 0, seeds: peers, doors: peers, clusterName: layout.clusterName, security: security)
        let reading = FinalReading(keys: keys, layout: layout, recorder: recorder, clients: clients, patience: patience)
        let result = await reading.read()
        await clients.close()
        return (layout, result)
    }

    /// Returns when the time of the load is over; true where a signal came first.
    private func isCutShort(by signals: SignalWatch) async throws -> Bool {
        do {
            try await signals.interrupting {
                guard disrupts, let local else { return try await Task.sleep(for: .seconds(seconds)) }
                try await disrupt(local)
            }
            return false
        } catch is Interrupted {
            return true
        }
    }

    /// The last cycle runs to its end, so that the cluster is left as it was found. Cancellation leaves no node dead.
    private func disrupt(_ cluster: LocalCluster) async throws {
        let end = ContinuousClock().now + .seconds(seconds)
        let disruption = Disruption(cluster: cluster) { step in if output == nil { Output.error.line(step) } }
        while ContinuousClock().now < end {
            let victims = cluster.members.shuffled()
            try await disruption.cycle(killing: victims[0], then: victims[1])
        }
    }
}

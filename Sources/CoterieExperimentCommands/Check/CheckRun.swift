// One run against a cluster that is there: load, rest, verdict.

import CoterieClient
import CoterieCommandSupport
import CoterieHistory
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
    /// Where progress is shown; nil: nowhere.
    let output: Output?

    struct Report: Sendable {
        let verdict: BlackBoxVerdict
        let tally: HistoryRecorder.Tally
        let seed: UInt64
        let keys: Int
        let elapsed: Duration
        /// Whether a signal ended the load early.
        let isInterrupted: Bool
    }

    /// A signal ends the load, and what was seen until then is judged; another one, or one at another time, ends all of it.
    func perform(seeds: [Endpoint], until signals: SignalWatch) async throws -> Report {
        let layout = try await signals.interrupting { try await Self.layout(seeds) }
        let clients = try BlackBoxClients(
            count: plan.clients, seeds: layout.members.map(\.peer), doors: layout.members.map(\.peer),
            clusterName: layout.clusterName)
        do {
            let report = try await perform(layout, clients, signals)
            await clients.close()
            return report
        } catch {
            await clients.close()
            throw error
        }
    }

    private static func layout(_ seeds: [Endpoint]) async throws -> Layout {
        let learning = try BlackBoxClients(count: 1, seeds: seeds, doors: [])
        do {
            let layout = try await learning.layout()
            await learning.close()
            return layout
        } catch {
            await learning.close()
            throw error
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
        let recorder = HistoryRecorder(rules: layout.rules(isDurable: false), seed: seed, retention: retention)
        // What earlier runs have left there would be values that nobody has written.
        let bucket = "check-\(seed)-\(String(UInt64.random(in: .min ... .max), radix: 36))"
        let source = RequestSource(plan: plan, bucketTypes: layout.bucketTypes, bucket: bucket)
        let load = BlackBoxLoad(source: source, recorder: recorder, clients: clients)
        let begin = ContinuousClock().now
        let progress = CheckProgress(output: output, recorder: recorder)
        let isInterrupted = try await progress.during("load", seconds: seconds) {
            async let running: Void = load.run()
            let isCut = try await isCutShort(by: signals)
            load.stop()
            await running
            return isCut
        }
        if isInterrupted { Output.error.line("interrupted; checking the history so far (again to abort) …") }
        let elapsed = ContinuousClock().now - begin
        let reading = FinalReading(
            keys: source.keys, layout: layout, recorder: recorder, clients: clients, patience: patience)
        let verdict = try await signals.interrupting {
            let final = try await progress.during("the owners of every key are compared", seconds: nil) {
                await reading.read()
            }
            try Task.checkCancellation()
            let history = recorder.history
            return try await progress.during("checking the history", seconds: nil) {
                BlackBoxVerdict(
                    history, layout: layout, final: final,
                    maximumSiblings: Limits().maxSiblings * layout.replicas)
            }
        }
        return Report(
            verdict: verdict, tally: recorder.tally, seed: seed, keys: source.keys.count, elapsed: elapsed,
            isInterrupted: isInterrupted)
    }

    /// Returns when the time of the load is over; true where a signal came first.
    private func isCutShort(by signals: SignalWatch) async throws -> Bool {
        do {
            try await signals.interrupting { try await Task.sleep(for: .seconds(seconds)) }
            return false
        } catch is Interrupted {
            return true
        }
    }
}

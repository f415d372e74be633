// Plays the steps that use a cluster from outside: their rounds, those in the background, and the variables between them.

import CoterieCommandSupport
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieSimulation
import Synchronization

/// The calls of one play.
final class CallPlay: Sendable {
    /// How far a step is. It is shared between the step's clients and whoever follows or ends it.
    final class Progress: Sendable {
        let begun = Atomic(0)
        /// Rounds in which every call was answered as expected. Of a watcher, its events.
        let rounds = Atomic(0)
        let failures = Atomic(0)
        let isEnding = Atomic(false)
        let isOver = Atomic(false)
    }

    /// What came of the calls so far.
    struct Record {
        var unmet: [UnmetExpectation] = []
        var answered = 0
        var failed = 0
        var measurements = Measurements()
    }

    private struct State {
        var record = Record()
        var variables: [String: String] = [:]
        /// By folder; the play's own cluster has none.
        var clusters: [String?: LocalCluster] = [:]
        var background: [String: (progress: Progress, task: Task<Void, Never>)] = [:]
    }

    private let caller: Caller
    private let seed: UInt64
    private let state = Mutex(State())

    init(cluster: LocalCluster, seed: UInt64) {
        caller = Caller(home: cluster)
        self.seed = seed
    }

    var record: Record { state.withLock { $0.record } }

    /// False where the timeline cannot go on, because this step or one in the background has failed.
    func play(_ action: ProcessStep, of step: Step) async throws -> Bool {
        switch action {
        case .calls(let series):
            readMembers(of: series.folder)
            let progress = Progress()
            if let name = step.name, !series.waits {
                let task = Task { await self.run(series, progress, at: step.place) }
                state.withLock { $0.background[name] = (progress, task) }
            } else {
                await run(series, progress, at: step.place)
                readMembers(of: series.folder)
            }
        case .follow(let name, let rounds, let within): try await follow(name, rounds, within, at: step.place)
        case .end(let name): await end(name)
        }
        try Task.checkCancellation()
        return state.withLock { $0.record.unmet.isEmpty }
    }

    /// Breaks off what still runs in the background.
    func close() async {
        let tasks = state.withLock { $0.background.values.map(\.task) }
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }

    /// A command may have made the cluster, or changed its members.
    private func readMembers(of folder: String?) {
        let path = "\(caller.directory(folder))/\(KnownCluster.defaultDirectory)"
        let cluster = try? LocalCluster(in: LocalDirectory(path))
        state.withLock { $0.clusters[folder] = cluster }
    }

    private func follow(_ name: String, _ rounds: Int?, _ within: TimeSpan, at place: Place) async throws {
        guard let progress = state.withLock({ $0.background[name]?.progress }) else { return }
        let goal = rounds.map { progress.rounds.load(ordering: .relaxed) + $0 } ?? .max
        let deadline = ContinuousClock.now + .nanoseconds(within.nanoseconds)
        while progress.rounds.load(ordering: .relaxed) < goal, !progress.isOver.load(ordering: .relaxed) {
            guard ContinuousClock.now < deadline else {
                return miss("waited \(SettingText.text(of: within)) in vain for \(name)", at: place)
            }
            try await Task.sleep(for: .milliseconds(5))
        }
        let done = progress.rounds.load(ordering: .relaxed)
        if let rounds, done < goal { miss("\(name) has ended before \(rounds) more rounds", at: place) }
        state.withLock { $0.variables[name] = "\(done)" }
    }

    private func end(_ name: String) async {
        guard let (progress, task) = state.withLock({ $0.background.removeValue(forKey: name) }) else { return }
        progress.isEnding.store(true, ordering: .relaxed)
        await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
    }

    private func miss(_ text: String, at place: Place) {
        guard !Task.isCancelled else { return }
        state.withLock { $0.record.unmet.append(UnmetExpectation(text, at: place)) }
    }

    // MARK: Rounds

    private func run(_ series: CallSeries, _ progress: Progress, at place: Place) async {
        let connections = RedisConnections()
        await withDiscardingTaskGroup { group in
            for client in 0 ..< series.clients {
                group.addTask { await self.run(series, as: client, progress, connections) }
            }
        }
        connections.close()
        let failures = progress.failures.load(ordering: .relaxed)
        if failures < series.failures.least { miss("\(failures) failures, not \(series.failures)", at: place) }
        if progress.rounds.load(ordering: .relaxed) == 0, record.unmet.isEmpty, series.times != 1 {
            miss("no round succeeded", at: place)
        }
        progress.isOver.store(true, ordering: .relaxed)
    }

    private func run(_ series: CallSeries, as client: Int, _ progress: Progress, _ connections: RedisConnections) async
    {
        let initial = state.withLock { $0.variables }
        var template = Template(initial)
        var generator = SeededGenerator(seed: seed &+ UInt64(client))
        rounds: while !Task.isCancelled, state.withLock({ $0.record.unmet.isEmpty }) {
            let round = progress.begun.add(1, ordering: .relaxed).oldValue
            guard round < series.times ?? .max, round == 0 || !progress.isEnding.load(ordering: .relaxed) else { break }
            template.round = round
            for call in series.calls {
                let cluster = state.withLock { $0.clusters[series.folder] }
                var nodes = cluster?.members.filter { series.nodes.isEmpty || series.nodes.contains($0.name) } ?? []
                if nodes.count < series.nodes.count || cluster == nil && call.kind != .run {
                    let names = cluster?.members.map(\.name).joined(separator: ", ") ?? "none"
                    return miss("on: the cluster lacks the nodes to ask (it has: \(names))", at: call.place)
                }
                generator.shuffle(&nodes)
                let target = CallTarget(
                    cluster: cluster, nodes: nodes, series: series, progress: progress, connections: connections)
                guard await make(call, to: target, &template) else { continue rounds }
            }
            progress.rounds.add(1, ordering: .relaxed)
        }
        let changed = template.values.filter { initial[$0.key] != $0.value }
        state.withLock { $0.variables.merge(changed) { $1 } }
    }

    /// Makes a call, again and again if it has time for that. False ends the round.
    private func make(_ call: Call, to target: CallTarget, _ template: inout Template) async -> Bool {
        let began = ContinuousClock.now
        while true {
            let answer = await caller.answer(to: call, target, template)
            let elapsed = (answer.at ?? .now) - began
            var scope = template
            scope.values.merge(answer.figures) { own, _ in own }
            scope.values["ms"] = Template.text(of: elapsed.seconds * 1_000)
            scope.values["now"] = Template.text(of: (began + elapsed - caller.began).seconds * 1_000)
            guard let problem = call.problem(with: answer, &scope, capturing: &template.values) else {
                for pair in call.kept { template.values[pair.name] = scope.fill(pair.text) }
                state.withLock { state in
                    state.record.answered += 1
                    for pair in call.reported { state.record.measurements.add(scope.fill(pair.text), to: pair.name) }
                }
                return true
            }
            if let within = call.within, elapsed < .nanoseconds(within.nanoseconds), !Task.isCancelled {
                // The pause adds at most a twentieth to a measured time.
                try? await Task.sleep(for: min(elapsed / 20, .milliseconds(500)))
                continue
            }
            state.withLock { if answer.isFailure { $0.record.failed += 1 } else { $0.record.answered += 1 } }
            if answer.isFailure {
                if let excused = target.series.excused, answer.node == excused { return false }
                let failures = target.progress.failures.add(1, ordering: .relaxed).newValue
                if failures <= target.series.failures.most ?? .max { return false }
            }
            miss("\(template.fill(call.line).abridged): \(problem)", at: call.place)
            return false
        }
    }
}

// A swarm: one worker process for each job. Whoever is done with a seed gets the next one: seeds differ a hundredfold in what
// they take. One task hears them all, so nothing here needs a lock.

import CoterieCommandSupport
import CoterieServer
import CoterieSimulation

/// What a swarm shall do.
struct SwarmPlan: Sendable {
    var first: UInt64 = 1
    /// Nil: until the time is over.
    var seeds: UInt64?
    var span: Duration?
    var jobs = 1
    var flags: [String] = []
    var changes = PlanChanges()
    var stopsAtFirst = false
    /// Every n-th seed runs twice.
    var twice: UInt64 = 20
    /// Invariants are checked at every so many ticks in every n-th seed.
    var checked: UInt64 = 16
    /// A seed that takes longer than this hangs.
    var patience = Duration.seconds(300)
    /// With no run counted yet. Nil if no regression is kept for such runs.
    var coverage: RegressionCoverage?
}

/// What came of it.
struct SwarmOutcome: Sendable {
    var tally = SwarmTally()
    var coverage: RegressionCoverage?
    var elapsed = Duration.zero
    var wasInterrupted = false
}

/// Runs a swarm.
final class SwarmRun {
    private enum Event: Sendable {
        case line(job: Int, String)
        case ended(job: Int, SimProcess.Ending)
        case clock
        case interrupted
    }

    private struct Job {
        /// Nil where no process runs.
        var child: AsyncStream<SimProcess.Order>.Continuation?
        /// Those that it was given and has not answered; it is at the first.
        var seeds: [UInt64] = []
        var heard: ContinuousClock.Instant
        /// It was ended for taking too long.
        var hangs = false
    }

    private let plan: SwarmPlan
    private let showsProgress: Bool
    private var outcome = SwarmOutcome()
    private var jobs: [Job] = []
    /// How many seeds were given to jobs.
    private var given: UInt64 = 0
    private var isEnding = false
    private let clock = ContinuousClock()
    private let started: ContinuousClock.Instant
    private let (events, continuation) = AsyncStream<Event>.makeStream()

    init(_ plan: SwarmPlan, showsProgress: Bool) {
        self.plan = plan
        self.showsProgress = showsProgress
        started = clock.now
        outcome.coverage = plan.coverage
    }

    /// Until all seeds are done, the time is over, the first failure where that is asked for, or Ctrl-C.
    func run() async throws -> SwarmOutcome {
        let continuation = continuation
        let watch = SignalWatch()
        let signals = Task {
            for await _ in watch.listen() { continuation.yield(.interrupted) }
        }
        let ticks = Task {
            while !Task.isCancelled {
                try? await Task.sleep(for: .milliseconds(250))
                continuation.yield(.clock)
            }
        }
        defer {
            signals.cancel()
            ticks.cancel()
        }
        jobs = Array(repeating: Job(heard: clock.now), count: plan.jobs)
        for _ in 0 ..< Self.seedsAhead {
            for number in jobs.indices { _ = giveSeed(to: number) }
        }
        for number in jobs.indices { start(number) }
        var lines = LiveLines(.error)
        for await event in events {
            try take(event)
            if showsProgress, case .clock = event { lines.draw([progress]) }
            if jobs.allSatisfy({ $0.child == nil }) { break }
        }
        if showsProgress {
            lines.erase()
            lines.leave()
        }
        outcome.elapsed = started.duration(to: clock.now)
        return outcome
    }

    /// A worker has so many, so that it never waits for the swarm, which shares the cores with it.
    private static let seedsAhead = 4

    /// Nil where none is left.
    private func giveSeed(to job: Int) -> UInt64? {
        guard given < plan.seeds ?? .max, !isEnding else { return nil }
        let seed = plan.first &+ given
        given += 1
        jobs[job].seeds.append(seed)
        return seed
    }

    private func start(_ number: Int) {
        guard !jobs[number].seeds.isEmpty, !isEnding else { return }
        var arguments = ["worker", "--twice", "\(plan.twice)", "--checked", "\(plan.checked)"]
        if !plan.changes.isEmpty { arguments += ["--with", "\(plan.changes)"] }
        jobs[number].heard = clock.now
        let (orders, child) = AsyncStream<SimProcess.Order>.makeStream()
        jobs[number].child = child
        for seed in jobs[number].seeds { child.yield(.seed(seed)) }
        Task { [continuation, arguments = arguments + plan.flags] in
            let ending = await SimProcess.run(arguments, orders: orders) { continuation.yield(.line(job: number, $0)) }
            continuation.yield(.ended(job: number, ending))
        }
    }

    private func take(_ event: Event) throws {
        switch event {
        case .line(let number, let text):
            let line = try SeedLine(text: text)
            jobs[number].heard = clock.now
            jobs[number].seeds.removeFirst()
            add(line)
            if let seed = giveSeed(to: number) { jobs[number].child?.yield(.seed(seed)) }
            if jobs[number].seeds.isEmpty { jobs[number].child?.yield(.noMoreSeeds) }
        case .ended(let number, let ending): try ended(number, ending)
        case .clock: lookAtTheClock()
        case .interrupted:
            outcome.wasInterrupted = true
            end()
        }
    }

    private func add(_ line: SeedLine) {
        // What comes after the first failure is not asked for.
        guard !isEnding || outcome.wasInterrupted || !plan.stopsAtFirst else { return }
        outcome.tally.add(line)
        outcome.coverage?.add(seed: line.seed, line.probes, checkedInvariants: line.seed.isOne(in: plan.checked))
        if line.kind.isFailure, plan.stopsAtFirst { end() }
    }

    private func ended(_ number: Int, _ ending: SimProcess.Ending) throws {
        jobs[number].child = nil
        guard !isEnding else { return }
        if ending.isSignal {
            guard !jobs[number].seeds.isEmpty else {
                end()
                let what = "a worker of the simulator died of signal \(ending.status) after its last seed"
                throw CommandFailure(.internalFault, ([what] + ending.errors).joined(separator: "\n"))
            }
            let seed = jobs[number].seeds.removeFirst()
            let what =
                jobs[number].hangs
                ? "the run had not ended after \(plan.patience)"
                : "the simulating process died of signal \(ending.status)"
            jobs[number].hangs = false
            add(SeedLine(crashed: seed, [what] + ending.errors))
            _ = giveSeed(to: number)
            start(number)
        } else if ending.status != 0 {
            end()
            throw CommandFailure(
                ExitStatus(rawValue: ending.status) ?? .internalFault, ending.errors.joined(separator: "\n"))
        }
    }

    private func lookAtTheClock() {
        if let span = plan.span, started.duration(to: clock.now) >= span { end() }
        for number in jobs.indices where jobs[number].child != nil {
            guard jobs[number].heard.duration(to: clock.now) > plan.patience else { continue }
            jobs[number].hangs = true
            jobs[number].child?.yield(.kill)
        }
    }

    private func end() {
        isEnding = true
        for job in jobs { job.child?.yield(.kill) }
    }

    // MARK: Progress

    private var progress: String {
        let elapsed = started.duration(to: clock.now).seconds
        let tally = outcome.tally
        let output = Output.error
        let share =
            if let seeds = plan.seeds, seeds > 0 {
                Double(tally.seeds) / Double(seeds)
            } else if let span = plan.span {
                elapsed / max(span.seconds, 0.001)
            } else {
                0.0
            }
        let width = 24
        let full = min(width, Int(share * Double(width)))
        let bar = String(repeating: "█", count: full) + String(repeating: "░", count: width - full)
        var parts = [
            "\(bar) \(grouped(tally.seeds))" + (plan.seeds.map { "/\(grouped(Int($0)))" } ?? "") + " seeds",
            "\(grouped(Int(Double(tally.seeds) / max(elapsed, 0.001)))) seeds/s",
            "\(grouped(Int(Double(tally.simulated) / max(elapsed, 0.001)))) operations/s",
        ]
        let failed = tally.failures.count
        parts.append(failed == 0 ? "0 failed" : output.styled("\(failed) failed", .red))
        if share > 0, share < 1 { parts.append("\(Int(elapsed / share * (1 - share))) s left") }
        return parts.joined(separator: "  ")
    }
}

// The part of a swarm that simulates: a process of its own, so that code that traps takes one worker along, and the
// swarm knows whose seed it was. Each seed is one line of its input, and its result one of its output.

import ArgumentParser
import CoterieCommandSupport
import CoterieServer
import CoterieSimulation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

struct SwarmWorkerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "worker", abstract: "Simulate the seeds on standard input; one line for each.",
        shouldDisplay: false)

    @OptionGroup var flags: SimFlags
    @Option(transform: { try PlanChanges(parsing: $0) }) var with = PlanChanges()
    /// Every n-th seed runs twice; 0: none.
    @Option var twice: UInt64 = 0
    /// Invariants are checked in every n-th seed; 0: in none.
    @Option var checked: UInt64 = 0

    func run() throws {
        // Ctrl-C reaches the whole group of processes: when to end is the swarm's to say.
        signal(SIGINT, SIG_IGN)
        while let text = readLine() {
            guard let seed = UInt64(text) else {
                throw CommandFailure(.usage, "'\(text)' is no seed: each line has one number from 0 to \(UInt64.max)")
            }
            guard Self.say(try line(for: seed).text()) else { return }
        }
    }

    private func line(for seed: UInt64) throws -> SeedLine {
        if seed == flags.trapAt { fatalError("seed \(seed) traps, as it was told to") }
        var options = flags.options
        if seed.isOne(in: checked) { options.checkEvery = 64 }
        let plan = RunPlan(seed: seed, options: options).changed(by: with)
        let started = ProcessorClock.now
        let report = try SimulationRun.judged(plan)
        var line = SeedLine(report, nanoseconds: ProcessorClock.now - started)
        guard seed.isOne(in: twice) else { return line }
        let again = try SimulationRun.judged(plan)
        line.ranTwice = true
        line.nanoseconds = ProcessorClock.now - started
        if again.digest != report.digest || again.statistics != report.statistics {
            line.kind = .determinism
            line.outcome = "determinism"
            line.findings = [
                "two runs differ: digests \(line.digest) and \(DigestText.hexadecimal(again.digest)), "
                    + "events \(report.statistics.events) and \(again.statistics.events)"
            ]
        }
        return line
    }

    /// Writes a line; false where nobody reads any more.
    private static func say(_ text: String) -> Bool {
        var rest = Array((text + "\n").utf8)[...]
        while !rest.isEmpty {
            let written = rest.withUnsafeBytes { write(STDOUT_FILENO, $0.baseAddress, $0.count) }
            if written < 0, errno == EINTR { continue }
            guard written > 0 else { return false }
            rest = rest.dropFirst(written)
        }
        return true
    }
}

extension UInt64 {
    /// Whether this seed is one of every so many; with 0, none is.
    func isOne(in count: UInt64) -> Bool { count > 0 && isMultiple(of: count) }
}

// `coterie sim --seed N`: one run.

import ArgumentParser
import CoterieCommandSupport
import CoterieRing
import CoterieServer
import CoterieSimulation

struct SimRunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Simulate one seed (the default).",
        discussion: """
            Examples:
              coterie sim --seed 42
              coterie sim --seed 42 --trace --trace-lines 200
              coterie sim --seed 42 --with "operations=40 kinds=kill,pause"
              coterie sim --seed 42 --json | jq .outcome
              coterie sim --seed 42 --scenario Scenarios/TwoAgainstThree.yaml --trace
            """)

    @Option(help: ArgumentHelp("The seed that determines the run.", valueName: "number")) var seed: UInt64
    @Option(
        help: ArgumentHelp("Play this file; the seed draws only what it leaves open.", valueName: "file"),
        completion: .file(extensions: ["yaml", "yml"]))
    var scenario: String?
    @OptionGroup var flags: SimFlags
    @Option(help: ChangesHelp.text, transform: { try PlanChanges(parsing: $0) }) var with = PlanChanges()
    @Flag(help: "Print each transition.") var trace = false
    @Option(help: ArgumentHelp("Print only this many final lines of the trace.", valueName: "count")) var traceLines:
        Int?
    @Option(help: ArgumentHelp("Check invariants every this many ticks (slow).", valueName: "ticks"))
    var checkEvery = 0
    @Flag(help: "Count an unfinished rebuild as a failure.") var strict = false
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("trace-lines", traceLines, atLeast: 1)
        if traceLines != nil, !trace { throw ValidationError("--trace-lines counts the lines of --trace: give both") }
        try require("check-every", checkEvery, atLeast: 0)
        guard scenario != nil else { return }
        if seed == 0 { throw ValidationError("--seed 0: with --scenario at least 1") }
        if let option = optionOfDrawnPlans {
            throw ValidationError("\(option) does not go with --scenario: the file says what is played and expected")
        }
    }

    /// One of the given options that mean nothing to a scenario.
    private var optionOfDrawnPlans: String? {
        let given = [("--with", !with.isEmpty), ("--check-every", checkEvery > 0), ("--strict", strict)]
        return flags.words.first ?? given.first(where: \.1)?.0
    }

    private var askedTrace: Trace { trace ? .shown(last: traceLines, asJSON: json) : Trace() }

    func run() throws {
        let status = try scenario.map(play) ?? draw()
        if status != .ok { throw CommandFailure(status, "") }
    }

    private func play(_ file: String) throws -> ExitStatus {
        let scenario = try Scenario(namedOnCommandLine: file)
        guard scenario.isPlayable(on: .simulator) else {
            throw CommandFailure(
                .failed,
                "\(file) is not for the simulator: \(ProgramName.text) scenario run "
                    + "\(file.shellQuoted) --on processes")
        }
        let result = try SimulatorStage.play(scenario, seed: seed, trace: askedTrace)
        result.tell(on: .standard, asJSON: json)
        return result.status
    }

    private func draw() throws -> ExitStatus {
        var options = flags.options
        options.checkEvery = checkEvery
        let started = ProcessorClock.now
        let plan = RunPlan(seed: seed, options: options).changed(by: with)
        let report = try SimulationRun.judged(plan, trace: askedTrace)
        let view = SimReport(report, changes: with, nanoseconds: ProcessorClock.now - started)
        if json {
            Output.standard.line(try JSONText.of(view.json))
        } else {
            for line in report.trace { Output.standard.line(line) }
            for line in view.lines(on: .standard) { Output.standard.line(line) }
        }
        return ExitStatus(report.outcome, isStrict: strict)
    }
}

extension Trace {
    /// What `--trace` asks for. A whole one for people is printed as it comes: a run that traps has shown all that led there.
    static func shown(last lines: Int? = nil, asJSON: Bool) -> Trace {
        lines == nil && !asJSON ? Trace { Output.standard.line($0) } : Trace(limit: lines ?? .max)
    }
}

extension SimulationRun {
    /// Runs; a plan that no cluster can have is an error of the command line.
    static func judged(_ plan: RunPlan, trace: Trace = Trace()) throws -> RunReport {
        do {
            return try SimulationRun(plan: plan).run(trace: trace)
        } catch {
            throw CommandFailure(.usage, "seed \(plan.seed): no cluster can have this plan: \(error)")
        }
    }
}

extension ExitStatus {
    /// How a process ends whose run ended so.
    init(_ outcome: RunOutcome, isStrict: Bool) {
        switch outcome {
        case .ok: self = .ok
        case .waitingForRefill: self = isStrict ? .notAtRest : .ok
        case .safety: self = .promiseBroken
        case .liveness: self = .notAtRest
        }
    }
}

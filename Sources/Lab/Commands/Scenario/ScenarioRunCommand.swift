// `coterie scenario run`.

import ArgumentParser
import CoterieCommandSupport
import CoterieServer
import CoterieSimulation

extension ScenarioStage: ExpressibleByArgument {}

struct ScenarioRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run scenario files and check their results.",
        discussion: """
            On the simulator a scenario plays in virtual time; the seed draws delays, disks and the workload's requests, \
            and equal seeds give equal plays. Without --seed a file's own seed is taken, or 1.

            On processes a cluster of real nodes is brought up in a temporary directory and everything happens in real \
            time: the seed draws requests and faults of links, not what the machine makes of them.

            Examples:
              coterie scenario run Scenarios/NodeDiesUnderLoad.yaml --on processes
              coterie scenario run Scenarios/TwoAgainstThree.yaml --seed 7 --trace
              coterie scenario run Scenarios --seeds 20 --json
              coterie scenario run Backup.yaml --on processes --set keys=100000
            """)

    @OptionGroup var paths: ScenarioPaths
    @Option(help: "Where to run.") var on = ScenarioStage.simulator
    @Option(help: "The random seed for what the file leaves open.") var seed: UInt64?
    @Option(help: ArgumentHelp("Run with this many consecutive seeds.", valueName: "count")) var seeds = 1
    @Option(
        help: ArgumentHelp(
            "On processes: nodes listen from this port on, as in coterie local up (0 takes free ones).",
            valueName: "port"))
    var basePort = 0
    @Option(help: ArgumentHelp("Give a parameter of the scenarios another value.", valueName: "name=value"))
    var set: [String] = []
    @Flag(help: "On processes: leave data and logs behind, and say where.") var keep = false
    @Flag(help: "Print each transition of the simulator, or each step on processes, one a line.") var trace = false
    @Flag(help: "Print one JSON object per run.") var json = false

    func validate() throws {
        try require("seeds", seeds, atLeast: 1)
        try require("seed", seed, atLeast: 1)
    }

    func run() async throws {
        var worst = ExitStatus.ok
        var (plays, failures, left) = (0, 0, 0)
        for scenario in try scenarios() {
            guard scenario.isPlayable(on: on), scenario.isInFolderRuns || paths.paths.contains(scenario.path) else {
                left += 1
                let reason = scenario.isPlayable(on: on) ? "only when its file is named" : "not for \(on.rawValue)"
                if !json { Output.standard.line("--  \(scenario.title.printable): \(reason)") }
                continue
            }
            let first = seed ?? scenario.seed
            for further in 0 ..< UInt64(seeds) {
                let result = try await play(scenario, seed: first &+ further)
                plays += 1
                result.tell(on: .standard, asJSON: json)
                guard result.status != .ok else { continue }
                failures += 1
                worst = Self.worse(worst, result.status)
            }
        }
        if !json, plays + left > 1 {
            Output.standard.line("\(plays) plays, \(failures) failed\(left > 0 ? ", \(left) left out" : "")")
        }
        if worst != .ok { throw CommandFailure(worst, "") }
        guard plays > 0 else { throw CommandFailure(.failed, "nothing was played: no scenario is for \(on.rawValue)") }
    }

    private func scenarios() throws -> [Scenario] {
        let pairs = set.map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
        let known = Set(set.isEmpty ? [] : try paths.scenarios().flatMap(\.parameters.keys))
        for (text, pair) in zip(set, pairs) where pair.count != 2 || !known.contains(pair[0]) {
            let names = known.isEmpty ? "none" : known.sorted().joined(separator: ", ")
            throw CommandFailure(
                .usage, "--set \(text): give NAME=VALUE for a parameter (there are: \(names))".printable)
        }
        return try paths.scenarios(setting: Dictionary(pairs.map { ($0[0], $0[1]) }) { $1 })
    }

    private func play(_ scenario: Scenario, seed: UInt64) async throws -> ScenarioResult {
        switch on {
        case .simulator:
            return try SimulatorStage.play(scenario, seed: seed, trace: trace ? .shown(asJSON: json) : Trace())
        case .processes:
            var stage = ProcessStage(basePort: basePort, keepsData: keep)
            stage.progress = Output.error.isTerminal && !json ? .error : nil
            return try await stage.play(scenario, seed: seed, isTraced: trace)
        }
    }

    /// A broken promise is the worst, an expectation the least.
    private static func worse(_ a: ExitStatus, _ b: ExitStatus) -> ExitStatus {
        [.promiseBroken, .notAtRest, .expectationFailed].first { $0 == a || $0 == b } ?? b
    }
}

// `coterie scenario`: stories about a cluster, played and judged.

import ArgumentParser
import CoterieCommandSupport
import CoterieServer
import CoterieSimulation

struct ScenarioCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scenario",
        abstract: "Run scenario files and check their results.",
        discussion: """
            A scenario file describes a cluster, the faults and requests that it gets, and the expected results. The \
            format is described under docs/reference.

            Examples:
              coterie scenario list                                   what there is
              coterie scenario run Scenarios/NodeDiesUnderLoad.yaml   play one
              coterie scenario run Scenarios --seeds 10               play all
              coterie scenario check my-story.yaml                    only read it

            Exit codes: 0 all held, 20 a property was violated, 21 the cluster did not converge, 24 an expectation \
            failed, 64 bad usage, 65 a file is malformed.
            """,
        subcommands: [ScenarioRunCommand.self, ScenarioCheckCommand.self, ScenarioListCommand.self])
}

/// Where scenarios are.
struct ScenarioPaths: ParsableArguments {
    @Argument(
        help: "Scenario files, or folders of them.", completion: .file(extensions: ["yaml", "yml"]))
    var paths: [String]

    /// All files that are named, at least one.
    func files() throws -> [String] {
        let files = paths.flatMap(ScenarioFile.files)
        if files.isEmpty {
            throw CommandFailure(.badData, "\(paths.joined(separator: ", ")): there is no scenario (*.yaml)")
        }
        return files
    }

    /// All of them are read before anything is done with the first.
    func scenarios(setting settings: [String: String] = [:]) throws -> [Scenario] {
        do {
            return try files().flatMap { try ScenarioFile.variants(of: $0, setting: settings) }
        } catch let error as ScenarioError {
            throw CommandFailure(.badData, error.description.printable)
        }
    }
}

extension Scenario {
    /// Reads a file; what is wrong with it ends the command.
    init(namedOnCommandLine file: String) throws {
        do throws(ScenarioError) {
            self = try ScenarioFile.read(file)
        } catch {
            throw CommandFailure(.badData, error.description.printable)
        }
    }
}

struct ScenarioCheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Validate scenario files without running them.",
        discussion: """
            Examples:
              coterie scenario check my-story.yaml
              coterie scenario check Scenarios
            """)

    @OptionGroup var paths: ScenarioPaths

    func run() throws {
        var problems: [String] = []
        let files = try paths.files()
        for file in files {
            do throws(ScenarioError) {
                _ = try ScenarioFile.variants(of: file)
            } catch {
                problems.append(error.description.printable)
            }
        }
        guard problems.isEmpty else { throw CommandFailure(.badData, problems.joined(separator: "\n")) }
        Output.standard.line("\(files.count) \(files.count == 1 ? "scenario" : "scenarios"), nothing wrong")
    }
}

struct ScenarioListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Print the titles of scenario files.",
        discussion: """
            Examples:
              coterie scenario list
              coterie scenario list Scenarios/Schedules
            """)

    @Argument(help: "A folder.", completion: .directory) var folder = "Scenarios"

    func run() throws {
        let scenarios = try ScenarioPaths.parse([folder]).files().map(Scenario.init(namedOnCommandLine:))
        let width = scenarios.map(\.path.count).max() ?? 0
        for scenario in scenarios {
            let only = scenario.stages == ScenarioStage.allCases ? "" : " (\(scenario.stages[0].rawValue) only)"
            let padding = String(repeating: " ", count: width - scenario.path.count)
            Output.standard.line("\(scenario.path.printable)\(padding)  \(scenario.title.printable)\(only)")
        }
    }
}

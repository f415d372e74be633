// The commands for those who study the store: demos, benchmarks, checkers, the quorum lab and the simulator.

import ArgumentParser

package enum ExperimentCommands {
    package static let group = CommandGroup(
        name: "Experiment",
        subcommands: [
            DemoCommand.self, CartCommand.self, BenchCommand.self, CheckCommand.self, HistoryCommand.self,
            LabCommand.self, SimCommand.self, ScenarioCommand.self,
        ])
}

// What the tests of scenarios share: where the files are, and playing one.

import CoterieTestSupport
import CoterieExperimentCommands
import CoterieHistory
import CoterieSimulation
import Foundation
import Testing

enum Repository {
    static let root = CoterieTestSupport.Repository.root.path

    /// All scenario files, by their paths below `Scenarios`.
    private static let files = ScenarioFile.files(under: "\(root)/Scenarios").map {
        String($0.dropFirst("\(root)/Scenarios/".count))
    }

    static let processScenarios = files.filter { $0.hasPrefix("Operations/") || $0.hasPrefix("Measurements/") }
    /// Those for the simulator.
    static let scenarios = files.filter { !processScenarios.contains($0) }

    static func scenario(_ name: String) throws -> Scenario {
        try ScenarioFile.read("\(root)/Scenarios/\(name)")
    }
}

/// Reads a scenario whose title and story do not matter.
func scenario(_ rest: String) throws -> Scenario {
    try ScenarioFile.read(text: "title: A test\nstory: It is played.\n\n\(rest)", path: "s.yaml")
}

func play(_ scenario: Scenario, seed: UInt64? = nil, canary: Canary? = nil) throws -> RunReport {
    var plan = try RunPlan(scenario, seed: seed)
    plan.checkEvery = 64
    plan.canary = canary
    return try SimulationRun(plan: plan).run()
}

extension RunReport {
    /// Nothing broken, nothing pending, nothing unmet.
    var isGood: Bool { verdict.isOK && unmet.isEmpty }

    var whatIsWrong: String { ([verdict.isOK ? "" : description] + unmet.map(\.description)).joined(separator: "\n") }
}

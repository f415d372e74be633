// `coterie lab`: what each choice of N, R and W costs and gives.

import ArgumentParser

struct LabCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lab",
        abstract: "Predict and measure the latency and staleness of quorum settings.",
        discussion: """
            Examples:
              coterie lab advise --p99-read 10ms --survive zone
              coterie lab model --all              latency and staleness of every R, W
              coterie lab run --sweep n=3          the same, measured on real processes
              coterie lab paper pbs                the model beside its paper
              coterie lab paper dynamo             how evenly keys lie on nodes
            """,
        subcommands: [
            LabModelCommand.self, LabAdviseCommand.self, LabRunCommand.self, LabReportCommand.self,
            LabSimulateCommand.self, LabPaperCommand.self,
        ])
}

// `coterie-dev`: the tools that make targets and tests use, and users do not.

import ArgumentParser
import CoterieCommandSupport

struct DevCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "coterie-dev", abstract: "Tools for developing Coterie.",
        groupedSubcommands: [
            CommandGroup(name: "Profiling", subcommands: [PartsCommand.self, ReplayCommand.self]),
            CommandGroup(name: "Crash test", subcommands: [CrashWriterCommand.self, CrashVerifyCommand.self]),
        ])
}

@main enum Dev {
    static func main() async { await DevCommand.runToExit() }
}

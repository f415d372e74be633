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
    static func main() async {
        if CommandLine.arguments.dropFirst().first == "parts" { runOnMainThread() }
        await DevCommand.runToExit()
    }

    /// At the first `await`, Dispatch parks the main thread in `sigsuspend`, and valgrind 3.19 crashes in that call.
    private static func runOnMainThread() -> Never {
        do {
            var command = try DevCommand.parseAsRoot()
            try command.run()
            DevCommand.exit()
        } catch {
            DevCommand.exit(withError: error)
        }
    }
}

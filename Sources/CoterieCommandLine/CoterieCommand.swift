// The one command of the one binary.

import ArgumentParser
import CoterieServer
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// `coterie`.
public struct CoterieCommand: AsyncParsableCommand {
    public static let configuration = CommandConfiguration(
        commandName: "coterie",
        abstract: "A leaderless key-value store: any node serves any request.",
        discussion: """
            Examples:
              coterie local up                          five nodes on this machine
              coterie cluster status                    members, health and ownership
              coterie counter incr pages home           a replicated counter
              coterie ring carts alice                  which nodes own a key
              coterie explain carts alice               what each replica holds, and why
              coterie demo                              a tour on a real cluster
              coterie sim swarm                         simulated clusters under faults
              coterie lab advise --survive zone         which quorums to ask for

            Exit codes: 0 done, 1 failed, 3 not found, 4 outcome unknown, 5 quorum not met, 6 precondition failed, 20 \
            property violated, 21 not converged, 22 runs differ, 23 crashed, 24 expectation failed, 64 bad usage, 65 \
            malformed data, 67 no longer a member, 69 not reachable, 73 cannot create, 74 io error, 75 in use, 78 bad \
            configuration, 130 interrupted.
            """,
        version: CoterieVersion.current,
        subcommands: [ReferenceCommand.self],
        groupedSubcommands: [
            CommandGroup(name: "Run a cluster", subcommands: [LocalCommand.self, ServeCommand.self]),
            CommandGroup(
                name: "Data",
                subcommands: [
                    PutCommand.self, GetCommand.self, DeleteCommand.self, CounterCommand.self, SetCommand.self,
                    MapCommand.self, FlagCommand.self, RegisterCommand.self, MaxCommand.self, MinCommand.self,
                    GrowOnlySetCommand.self, DistinctCountCommand.self, BoundedCounterCommand.self,
                ]),
            CommandGroup(
                name: "Operate",
                subcommands: [ClusterCommand.self, TypeCommand.self, RingCommand.self, ExplainCommand.self]),
            CommandGroup(
                name: "Experiment",
                subcommands: [
                    DemoCommand.self, CartCommand.self, BenchCommand.self, CheckCommand.self, HistoryCommand.self,
                    LabCommand.self, SimCommand.self, ScenarioCommand.self, StorageCommand.self,
                ]),
        ])

    public init() {}

    /// Parses the process's arguments, runs the command and ends the process with its exit code.
    public static func runToExit() async -> Never {
        // A reader that went away is an error of a write, not the end of the process.
        signal(SIGPIPE, SIG_IGN)
        do {
            var command = try parseAsRoot()
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
            try Output.checkStandard()
            Foundation.exit(ExitStatus.ok.rawValue)
        } catch let failure as CommandFailure {
            if !failure.message.isEmpty {
                Output.error.line("\(Output.error.styled("coterie:", .bold, .red)) \(failure.message)")
            }
            Foundation.exit(failure.status.rawValue)
        } catch is Interrupted {
            Foundation.exit(ExitStatus.interrupted.rawValue)
        } catch {
            guard exitCode(for: error) != .success else { exit(withError: error) }
            let lines = [fullMessage(for: error), formOfValue(refusedBy: error) ?? ""].filter { !$0.isEmpty }
            for line in lines { Output.error.line(line) }
            Foundation.exit(exitCode(for: error).rawValue)
        }
    }

    /// How a value is written that the parser has refused, where it does not say so itself.
    static func formOfValue(refusedBy error: any Error) -> String? {
        let refusal = message(for: error)
        guard refusal.contains("is invalid for") else { return nil }
        return [
            ("<time>", "A time is a whole number with a unit, such as 500ms, 10s, 2m or 1h."),
            ("<size>", "A size is a whole number, alone or with a unit, such as 64KiB, 10MiB or 1GiB."),
        ].first { refusal.contains($0.0) }?.1
    }
}

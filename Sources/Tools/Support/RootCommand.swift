// How an executable runs its root command, reports failures and exits.

import ArgumentParser
import CoterieConfig
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

extension ParsableCommand {
    /// Parses the process's arguments, runs the command and ends the process with its exit code.
    package static func runToExit() async -> Never {
        // A reader that went away is an error of a write, not the end of the process.
        signal(SIGPIPE, SIG_IGN)
        do {
            var command = try parseAsRoot()
            try command.checkPaths(among: CommandLine.arguments)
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

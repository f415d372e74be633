// The one command of the one binary.

import ArgumentParser
import CCoterieCommit
import CoterieDataCommands
import CoterieExperimentCommands
import CoterieOperatingCommands
import CoterieServer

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
            malformed data, 67 no longer a member, 69 not reachable, 73 cannot create, 74 io error, 75 in use, 77 not \
            permitted, 78 bad configuration, 130 interrupted.
            """,
        version: version(commit: String(cString: coterie_commit())),
        subcommands: [ReferenceCommand.self],
        groupedSubcommands: [
            OperatingCommands.running, DataCommands.group, OperatingCommands.operating, ExperimentCommands.group,
        ])

    public init() {}

    /// What `--version` prints.
    static func version(commit: String) -> String {
        "\(CoterieVersion.current) (commit \(commit.isEmpty ? "unknown" : commit))"
    }
}

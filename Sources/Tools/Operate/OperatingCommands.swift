// The commands for those who run a cluster.

import ArgumentParser

package enum OperatingCommands {
    package static let running = CommandGroup(
        name: "Run a cluster", subcommands: [LocalCommand.self, serve, CredentialsCommand.self])
    package static let operating = CommandGroup(
        name: "Operate",
        subcommands: [
            ClusterCommand.self, BackupCommand.self, UserCommand.self, TypeCommand.self, RingCommand.self,
            ExplainCommand.self,
        ])

    /// A `LocalCluster` starts its nodes with this command of the running executable.
    package static var serve: any ParsableCommand.Type { ServeCommand.self }
}

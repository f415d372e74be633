// The commands for those who run a cluster.

import ArgumentParser

package enum OperatingCommands {
    package static let running = CommandGroup(
        name: "Run a cluster", subcommands: [LocalCommand.self, ServeCommand.self, CredentialsCommand.self])
    package static let operating = CommandGroup(
        name: "Operate",
        subcommands: [
            ClusterCommand.self, BackupCommand.self, UserCommand.self, TypeCommand.self, RingCommand.self,
            ExplainCommand.self,
        ])
}

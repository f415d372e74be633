// `coterie cluster`: what the cluster says of itself, and what is to become of it, whichever way it is run.

import ArgumentParser

struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Show the cluster's health, and change its members.",
        discussion: """
            Examples:
              coterie cluster status
              coterie cluster status --node n3        as n3 sees it
              coterie cluster leave n3                staged: nothing happens yet
              coterie cluster plan                    what it would do
              coterie cluster commit                  do it
              coterie cluster watch                   see how far it is
            """,
        subcommands: [
            ClusterStatusCommand.self, ClusterSlowCommand.self, ClusterHotCommand.self, ClusterJoinCommand.self,
            ClusterLeaveCommand.self, ClusterReplaceCommand.self,
            ClusterWeightCommand.self, ClusterZoneCommand.self, ClusterClearCommand.self, ClusterPlanCommand.self,
            ClusterCommitCommand.self, ClusterWatchCommand.self, ClusterThrottleCommand.self, ClusterAbortCommand.self,
            ClusterRecoverCommand.self, ClusterWriteOffCommand.self,
        ])
}

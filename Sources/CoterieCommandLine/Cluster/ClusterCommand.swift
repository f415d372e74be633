// `coterie cluster`: what the cluster says of itself, and what is to become of it, whichever way it is run.

import ArgumentParser

struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Show who is there, who is alive, and what is missing where; change the members.",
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
            ClusterStatusCommand.self, ClusterJoinCommand.self, ClusterLeaveCommand.self, ClusterReplaceCommand.self,
            ClusterWeightCommand.self, ClusterZoneCommand.self, ClusterClearCommand.self, ClusterPlanCommand.self,
            ClusterCommitCommand.self, ClusterWatchCommand.self, ClusterThrottleCommand.self, ClusterAbortCommand.self,
            ClusterRecoverCommand.self, ClusterWriteOffCommand.self,
        ])
}

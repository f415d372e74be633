// `coterie cluster status`: one node tells the layout and how it sees the others; each of these is asked what it says of
// itself.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig

struct ClusterStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show each member's state, replication lag and pending work.",
        discussion: """
            One node reports which members are alive, and since when. Each member that responds reports the writes it \
            is missing. IN SYNC is how long ago a node last had every write that its peers had announced. \
            The exit code is 5 while any partition lacks a quorum.

            Examples:
              coterie cluster status
              coterie cluster status --node n3        as n3 sees it
              coterie cluster status --node 10.0.0.1:8101 --json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Flag(name: .long, help: "Print one JSON object.")
    var json = false

    func run() async throws {
        let known = try cluster.find()
        let (whole, node) = try await AdminClient(cluster: known).get(
            "/admin/layout?owners=true", as: LayoutDescription.self)
        var (same, layout) = (known, whole)
        same.nodes = [node]
        var view = try await AdminClient(cluster: same).get("/admin/status", as: NodeStatus.self).answer
        let others = await ClusterReport.ask(layout, but: view.node, security: known.security)
        view.countPartitionsWithoutQuorum(in: layout, others: others)
        (layout.owners, layout.successors) = (nil, nil)
        let report = ClusterReport(layout: layout, status: view, others: others)
        if json {
            Output.standard.line(try JSONText.of(report))
        } else {
            for line in ClusterStatusText(report: report, output: .standard).lines { Output.standard.line(line) }
        }
        guard let count = view.partitionsWithoutQuorum, count > 0 else { return }
        throw CommandFailure(
            .quorumNotMet, "\(count) of \(layout.partitions) partitions lack a quorum, as \(view.node) sees it")
    }
}

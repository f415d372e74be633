// Kills and a rebalance on a local cluster, which has the same members afterwards.

import CoterieCommandSupport
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing

/// Disrupts a local cluster while something else puts it under load.
struct Disruption: Sendable {
    let cluster: LocalCluster
    /// Is told each step, as the command that does the same.
    let announce: @Sendable (String) -> Void

    /// Kills and restarts one node, adds a node, does the same to a second node during the rebalance, and removes the added one.
    func cycle(killing first: Member, then second: Member) async throws {
        let growth = LocalGrowth(directory: cluster.directory, output: .nowhere)
        try await Task.sleep(for: .milliseconds(500))
        try await crash(first)
        announce("coterie local add-node")
        let added = try await growth.add().map(\.name)
        try await crash(second)
        try await HandoverWatch(cluster: cluster.running(), output: .nowhere)
            .follow(every: TimeFlag(span: .milliseconds(200)))
        announce("coterie local remove-node \(added.joined(separator: " "))")
        try await growth.remove(added)
    }

    private func crash(_ member: Member) async throws {
        announce("coterie local kill \(member.name)")
        await cluster.kill([member])
        await pause(.seconds(1))
        announce("coterie local start \(member.name)")
        try await ClusterWatch(cluster: cluster).start(member)
    }
}

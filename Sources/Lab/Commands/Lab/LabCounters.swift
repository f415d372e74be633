// What the nodes and the system have counted, before a measurement and after it.

import CoterieHTTP
import CoterieLab
import CoterieOperatingCommands
import CoterieServer
import NIOCore

/// The counters of all nodes at one moment.
struct LabCounters: Sendable {
    private struct Node: Sendable {
        let pid: Int32
        let figures: [String: Int]
    }

    private let nodes: [String: Node]

    /// Nodes that do not answer are left out.
    init(of cluster: LocalCluster) async {
        var nodes: [String: Node] = [:]
        for node in await cluster.status(timeout: .seconds(3)).nodes {
            guard let pid = node.pid, let status = node.status else { continue }
            var figures = status.counters.merging(status.network) { $1 }
            figures["cpu"] = NodeProcess(name: node.name, pid: pid).processorMicroseconds ?? 0
            nodes[node.name] = Node(pid: pid, figures: figures)
        }
        self.nodes = nodes
    }

    /// What was counted since. A node that was started meanwhile has counted from its start.
    func cost(since before: LabCounters, requests: Int) -> SettingCost {
        func sum(_ figure: String) -> Int {
            nodes.reduce(0) { sum, node in
                let (name, now) = node
                let earlier = before.nodes[name].flatMap { $0.pid == now.pid ? $0.figures[figure] : nil } ?? 0
                return sum + max(0, (now.figures[figure] ?? 0) - earlier)
            }
        }
        var cost = SettingCost()
        cost.requests = requests
        (cost.peerBytes, cost.peerFrames) = (sum("peer_bytes_out"), sum("peer_frames_out"))
        cost.microseconds = sum("cpu")
        cost.readRepairs = sum("read_repairs")
        (cost.hintsKept, cost.hintsDelivered) = (sum("hints_kept"), sum("hints_delivered"))
        return cost
    }
}

// The four forms in which Redis Cluster tells its map.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing

extension ClusterMap {
    var slots: RESPValue {
        let ranges = nodes.flatMap { node in node.slots.map { (range: $0, node: node) } }
        return .array(
            ranges.sorted { $0.range.lowerBound < $1.range.lowerBound }.map { range, node in
                .array(
                    Self.ends(of: range) + [
                        .array([.string(node.host), .count(node.port), .string(node.id), .map([])])
                    ])
            })
    }

    /// - Parameter isEncrypted: the client speaks TLS, which a node does on the same port.
    func shards(isEncrypted: Bool) -> RESPValue {
        .array(
            nodes.map { node in
                let fields: [(String, RESPValue)] =
                    [("id", .string(node.id)), ("port", .count(node.port))]
                    + (isEncrypted ? [("tls-port", .count(node.port))] : [])
                    + [
                        ("ip", .string(node.host)), ("endpoint", .string(node.host)), ("role", .string("master")),
                        // Clients compare it among the nodes of a shard, and a shard has one.
                        ("replication-offset", .integer(0)), ("health", .string("online")),
                    ]
                return .fields([
                    "slots": .array(node.slots.flatMap(Self.ends)),
                    "nodes": .array([.map(fields.flatMap { [.string($0), $1] })]),
                ])
            })
    }

    func lines(at me: MemberNumber, epoch: Epoch) -> RESPValue {
        let lines = nodes.map { node in
            let flags = node.member.number == me ? "myself,master" : "master"
            let slots = node.slots.map { " \($0.lowerBound)-\($0.upperBound - 1)" }.joined()
            return
                "\(node.id) \(node.host):\(node.port)@\(node.member.peer.port) \(flags) - 0 0 \(epoch.rawValue) connected\(slots)\n"
        }
        return .text(lines.joined())
    }

    func info(epoch: Epoch) -> RESPValue {
        let served = nodes.flatMap(\.slots).reduce(0) { $0 + $1.count }
        let fields: KeyValuePairs<String, String> = [
            "state": served == RedisDatabase.hashSlotCount ? "ok" : "fail", "slots_assigned": "\(served)",
            "slots_ok": "\(served)", "slots_pfail": "0", "slots_fail": "0", "known_nodes": "\(nodes.count)",
            "size": "\(nodes.count { !$0.slots.isEmpty })", "current_epoch": "\(epoch.rawValue)",
            "my_epoch": "\(epoch.rawValue)",
        ]
        return .text(fields.map { "cluster_\($0):\($1)\r\n" }.joined())
    }

    private static func ends(of range: Range<Int>) -> [RESPValue] {
        [.count(range.lowerBound), .count(range.upperBound - 1)]
    }
}

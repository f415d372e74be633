// INFO: what a node tells of itself. A field of Redis that has no counterpart here is left out.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import NIOCore
import Synchronization

/// The sections of one answer.
private struct Info {
    typealias Fields = [(name: String, value: String)]

    let client: RESPClient
    /// Nil until there is one, if it is not asked for, and for a user that may not see it.
    let count: KeyCounts.Count?

    static let sections: [(name: String, fields: @Sendable (Info) -> Fields)] = [
        ("Server", \.server), ("Clients", \.clients), ("Memory", \.memory), ("Persistence", \.persistence),
        ("Stats", \.stats),
        ("Replication", { _ in [("role", "master"), ("connected_slaves", "0")] }),
        ("Cluster", { [("cluster_enabled", $0.client.isClusterEnabled ? "1" : "0")] }), ("Keyspace", \.keyspace),
    ]

    private static let runID = String(redisIDOf: (0 ..< 3).map { _ in .random(in: 0 ... .max) })

    private func seconds(since time: NIODeadline) -> Int64 { (NIODeadline.now() - time).nanoseconds / 1_000_000_000 }

    private var server: Fields {
        let (info, layout, uptime) = (client.node.info, client.node.layout, seconds(since: client.statistics.startedAt))
        return [
            ("redis_version", RESPClient.redisVersion), ("redis_mode", RESPClient.redisMode),
            ("os", ThisProcess.system),
            ("arch_bits", "\(Int.bitWidth)"), ("process_id", "\(ThisProcess.id)"), ("run_id", Self.runID),
            ("tcp_port", "\(client.loop.settings.port)"), ("uptime_in_seconds", "\(uptime)"),
            ("uptime_in_days", "\(uptime / 86_400)"), ("coterie_version", info.version), ("coterie_node", info.name),
            ("coterie_cluster", layout.clusterName), ("coterie_epoch", "\(layout.epoch.rawValue)"),
            ("coterie_members", "\(layout.members.count)"),
        ]
    }

    private var clients: Fields {
        [
            ("connected_clients", "\(client.statistics.connections())"),
            ("maxclients", "\(client.loop.settings.maxConnections)"),
        ]
    }

    /// The resident memory stands for the used memory too. The data need not fit into it.
    private var memory: Fields {
        let used: Fields? = ThisProcess.residentBytes.map { bytes in
            let hundredths = (bytes * 100) >> 20
            let text = "\(hundredths / 100).\(hundredths / 10 % 10)\(hundredths % 10)M"
            return [("used_memory", "\(bytes)"), ("used_memory_human", text), ("used_memory_rss", "\(bytes)")]
        }
        return (used ?? []) + [("maxmemory", "0"), ("maxmemory_policy", "noeviction")]
    }

    /// The listener opens only once the store is loaded.
    private var persistence: Fields { [("loading", "0"), ("aof_enabled", client.node.info.isDurable ? "1" : "0")] }

    private var stats: Fields {
        let statistics = client.statistics
        let age: Fields? = count.map { [("coterie_keyspace_age_in_seconds", "\(seconds(since: $0.began))")] }
        return [
            ("total_connections_received", "\(statistics.accepted.load(ordering: .relaxed))"),
            ("total_commands_processed", "\(statistics.commands.load(ordering: .relaxed))"), ("evicted_keys", "0"),
        ] + (age ?? [])
    }

    /// A listing does not tell TTLs. Exporters drop a line that lacks their fields, and take "nan" for unknown.
    private var keyspace: Fields {
        (count?.keys ?? []).enumerated().filter { $1 > 0 }.map { ("db\($0)", "keys=\($1),expires=nan,avg_ttl=nan") }
    }
}

extension RESPClient {
    func info(_ arguments: Arguments) throws(RESPError) -> Step {
        let words = Set(arguments.dropFirst(1).map { Word($0) })
        let wantsAll = words.isEmpty || !words.isDisjoint(with: ["ALL", "DEFAULT", "EVERYTHING"])
        let counts = (wantsAll || words.contains("KEYSPACE")) && RedisRights(node.session.rights).seesKeyCounts
        let info = Info(client: self, count: counts ? statistics.keyCounts.ask(through: node) : nil)
        let texts = Info.sections.filter { wantsAll || words.contains(Word($0.name)) }.map { name, fields in
            "# \(name)\r\n" + fields(info).map { "\($0):\($1)\r\n" }.joined()
        }
        return .answer(.text(texts.joined(separator: "\r\n")))
    }
}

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
        ("CPU", \.cpu), ("Commandstats", \.commands), ("Errorstats", \.errors),
        ("Cluster", { [("cluster_enabled", $0.client.isClusterEnabled ? "1" : "0")] }), ("Keyspace", \.keyspace),
    ]

    private static let runID = String(redisIDOf: (0 ..< 3).map { _ in .random(in: 0 ... .max) })

    private func seconds(since time: NIODeadline) -> Int64 { (NIODeadline.now() - time).nanoseconds / 1_000_000_000 }

    private var server: Fields {
        let (info, layout, uptime) = (client.node.info, client.node.layout, seconds(since: client.statistics.startedAt))
        return [
            ("redis_version", RESPClient.redisVersion), ("redis_mode", client.redisMode),
            ("os", ThisProcess.system),
            ("arch_bits", "\(Int.bitWidth)"), ("process_id", "\(ThisProcess.id)"), ("run_id", Self.runID),
            ("tcp_port", "\(client.port)"), ("uptime_in_seconds", "\(uptime)"),
            ("uptime_in_days", "\(uptime / 86_400)"), ("coterie_version", info.version), ("coterie_node", info.name),
            ("coterie_cluster", layout.clusterName), ("coterie_epoch", "\(layout.epoch.rawValue)"),
            ("coterie_members", "\(layout.members.count)"),
        ]
    }

    private var clients: Fields {
        [
            ("connected_clients", "\(client.statistics.connections())"),
            ("maxclients", "\(client.loop.settings.maxConnections)"),
            ("blocked_clients", "\(client.statistics.blocked.load(ordering: .relaxed))"),
        ]
    }

    /// A number that is given in hundredths or millionths, with so many places.
    private static func decimal(_ parts: Int, places: Int) -> String {
        let digits = String(repeating: "0", count: max(0, places + 1 - "\(parts)".count)) + "\(parts)"
        return "\(digits.dropLast(places)).\(digits.suffix(places))"
    }

    /// The resident memory stands for the used memory too. The data need not fit into it.
    private var memory: Fields {
        func fields(_ name: String, _ bytes: Int?) -> Fields {
            guard let bytes else { return [] }
            return [(name, "\(bytes)"), (name + "_human", Self.decimal((bytes * 100) >> 20, places: 2) + "M")]
        }
        let resident = ThisProcess.residentBytes
        let peak = ThisProcess.peakResidentBytes.map { max($0, resident ?? 0) }
        let used =
            fields("used_memory", resident) + fields("used_memory_rss", resident) + fields("used_memory_peak", peak)
        return used + [("maxmemory", "0"), ("maxmemory_policy", "noeviction")]
    }

    /// The listener opens only once the store is loaded.
    private var persistence: Fields { [("loading", "0"), ("aof_enabled", client.node.info.isDurable ? "1" : "0")] }

    private var stats: Fields {
        let (statistics, usage) = (client.statistics, client.statistics.usage)
        let fields: Fields = [
            ("total_connections_received", "\(statistics.accepted.load(ordering: .relaxed))"),
            ("total_commands_processed", "\(statistics.commands.load(ordering: .relaxed))"),
            ("total_net_input_bytes", "\(usage.receivedBytes.load(ordering: .relaxed))"),
            ("total_net_output_bytes", "\(usage.sentBytes.load(ordering: .relaxed))"),
            ("expired_keys", "\(statistics.expired.load(ordering: .relaxed))"), ("evicted_keys", "0"),
            ("keyspace_hits", "\(usage.hits.load(ordering: .relaxed))"),
            ("keyspace_misses", "\(usage.misses.load(ordering: .relaxed))"),
            ("total_error_replies", "\(usage.errors.values.reduce(0, +))"),
        ]
        guard let count else { return fields }
        return fields + [("coterie_keyspace_age_in_seconds", "\(seconds(since: count.began))")]
    }

    private var cpu: Fields {
        let (user, system) = ThisProcess.cpuMicroseconds
        return [("used_cpu_sys", Self.decimal(system, places: 6)), ("used_cpu_user", Self.decimal(user, places: 6))]
    }

    private var commands: Fields {
        Command.all.compactMap { command in
            guard let calls = client.statistics.usage.calls(of: command) else { return nil }
            let (count, rejected) = (calls.count.load(ordering: .relaxed), calls.rejected.load(ordering: .relaxed))
            guard count + rejected > 0 else { return nil }
            let time = calls.microseconds.load(ordering: .relaxed)
            let each = Self.decimal(time * 100 / max(count, 1), places: 2)
            let failures = "rejected_calls=\(rejected),failed_calls=\(calls.failed.load(ordering: .relaxed))"
            return (
                "cmdstat_" + command.name.lowercased(), "calls=\(count),usec=\(time),usec_per_call=\(each),\(failures)"
            )
        }
    }

    private var errors: Fields {
        client.statistics.usage.errors.sorted { $0.key < $1.key }.map { ("errorstat_\($0)", "count=\($1)") }
    }

    private var keyspace: Fields {
        guard let count else { return [] }
        return zip(count.keys, count.expiring).enumerated().filter { $1.0 > 0 }.map { number, counts in
            let (keys, expiring) = counts
            let average = Int64(exactly: (expiring.milliseconds / Double(max(expiring.count, 1))).rounded()) ?? 0
            // The two numbers were counted one after the other.
            return ("db\(number)", "keys=\(keys),expires=\(min(expiring.count, keys)),avg_ttl=\(average)")
        }
    }
}

extension RESPClient {
    func info(_ arguments: Arguments) throws(RESPError) -> Step {
        guard mayWait, let eventLoop, let countExpired = statistics.countExpired else {
            return .answer(report(arguments))
        }
        return .call { [self] resume in
            countExpired().whenComplete { result in
                if case .success(let count) = result { self.statistics.expired.store(count, ordering: .relaxed) }
                // The count may be there already, and a step is resumed only later.
                eventLoop.execute { resume { .answer(self.report(arguments)) } }
            }
        }
    }

    private func report(_ arguments: Arguments) -> RESPValue {
        let words = Set(arguments.dropFirst(1).map { Word($0) })
        func isWanted(_ section: String) -> Bool {
            let isUsual = section != "Commandstats" && (words.isEmpty || words.contains("DEFAULT"))
            return isUsual || !words.isDisjoint(with: ["ALL", "EVERYTHING", Word(section)])
        }
        let counts = isWanted("Keyspace") && RedisRights(node.session.rights).seesKeyCounts
        let counter = servesOwnSlots ? statistics.ownKeyCounts : statistics.keyCounts
        let info = Info(client: self, count: counts ? counter.ask(through: node) : nil)
        let texts = Info.sections.filter { isWanted($0.name) }.map { name, fields in
            "# \(name)\r\n" + fields(info).map { "\($0):\($1)\r\n" }.joined()
        }
        return .text(texts.joined(separator: "\r\n"))
    }
}

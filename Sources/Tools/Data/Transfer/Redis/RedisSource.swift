// Where the keys of the Redis at a URL are: on which servers, and in which databases.
//
// What must hold: **a part never passes for the whole.** A node of a Redis Cluster has only its slots, a replica has what has reached it, and
// hosted servers and ACLs hide parts of `INFO`. So each fact is asked for in several ways, and the import fails where one stays in doubt.

import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import NIOCore

struct RedisSource {
    /// A range of `CLUSTER SLOTS` with its primary.
    struct Shard: Hashable {
        let slots: Range<Int>
        let primary: Endpoint
    }

    private static let slotCount = 16_384
    /// Redis' default is 16. The bound is for servers that accept every `SELECT`.
    private static let mostDatabases = 1 << 16

    private let server: RedisServer
    /// What `server` said at the start.
    private let facts: Facts
    /// Ascending; none unless the server is a node of a Redis Cluster.
    private let shards: [Shard]
    /// The servers that together have all keys.
    private let holders: [RedisServer]
    /// The URL's database, or else those that have keys. Ascending, and at least one.
    let databases: [Int]

    init(_ server: RedisServer) async throws {
        self.server = server
        let first: Facts
        (first, shards) = try await RedisConnection.with(server) { connection in
            let facts = try await Facts(connection)
            return (facts, try await Self.shards(of: connection, facts, at: server.endpoint))
        }
        self.facts = first
        let endpoints = shards.isEmpty ? [server.endpoint] : Set(shards.map(\.primary)).sorted { "\($0)" < "\($1)" }
        holders = endpoints.map { endpoint in
            var holder = server
            holder.endpoint = endpoint
            return holder
        }
        var used = Set(server.database.map { [$0] } ?? [])
        for holder in holders {
            try await RedisConnection.with(holder) { [isCluster = !shards.isEmpty] connection in
                let facts = holder.endpoint == server.endpoint ? first : try await Facts(connection)
                try await Self.checkWhole(connection, facts, isCluster: isCluster)
                if server.database == nil {
                    used.formUnion(try await Self.databases(of: connection, facts, isCluster: isCluster))
                }
            }
        }
        databases = used.isEmpty ? [0] : used.sorted()
    }

    /// Hands `body` the database's keys, server by server.
    func scan(database: Int, _ body: (inout RedisScan) async throws -> Void) async throws {
        for holder in holders {
            try await RedisConnection.with(holder) { connection in
                // A connection begins in database 0, and many servers have no `SELECT`.
                if database > 0 { try await connection.perform(["SELECT", "\(database)"]) }
                var scan = RedisScan(connection, database: database)
                try await body(&scan)
                // Asked anew: a replica may have lost its primary during the scan.
                try await Self.checkWhole(connection, Facts(connection), isCluster: !shards.isEmpty)
            }
        }
    }

    /// Fails if slots have moved since the start: their keys may have left a server before its scan, and reached another one after its.
    func checkUnchanged() async throws {
        guard !shards.isEmpty else { return }
        try await RedisConnection.with(server) { connection in
            guard try await Self.shards(of: connection, facts, at: server.endpoint) != shards else { return }
            throw CommandFailure(
                .failed,
                "the cluster of \(connection.name) has moved slots meanwhile, so keys may be missing: run it again")
        }
    }

    // MARK: Servers

    private static func shards(of connection: RedisConnection, _ facts: Facts, at endpoint: Endpoint) async throws
        -> [Shard]
    {
        if facts.mode == "standalone" { return [] }
        let reply = try await connection.ask("CLUSTER", "SLOTS")
        guard let ranges = reply.elements else {
            guard facts.mode == "cluster" || facts.info["cluster_enabled"] == "1" else { return [] }
            throw connection.refusal(of: "CLUSTER SLOTS", reply.error ?? "no list of slots")
        }
        guard let shards = shards(in: ranges, askedAt: endpoint) else {
            throw CommandFailure(
                .failed, "the cluster of \(connection.name) names no primary for some slots, so keys may be missing")
        }
        return shards
    }

    /// Nil unless the ranges of `CLUSTER SLOTS` cover every slot.
    static func shards(in ranges: [RedisReply], askedAt endpoint: Endpoint) -> [Shard]? {
        let shards = ranges.compactMap { range -> Shard? in
            guard let parts = range.elements, parts.count >= 3, let first = parts[0].integer,
                let last = parts[1].integer,
                first <= last, last < slotCount, let node = parts[2].elements, node.count >= 2,
                let port = node[1].integer
            else { return nil }
            // A null or empty host is the one that was asked.
            let host = node[0].text.flatMap { $0.isEmpty ? nil : $0 } ?? endpoint.host
            return Shard(slots: first ..< last + 1, primary: Endpoint(host: host.printable, port: port))
        }.sorted { $0.slots.lowerBound < $1.slots.lowerBound }
        return [0] + shards.map(\.slots.upperBound) == shards.map(\.slots.lowerBound) + [slotCount] ? shards : nil
    }

    /// Fails for a replica that is not synchronised, and for a primary whose keys are moving.
    private static func checkWhole(_ connection: RedisConnection, _ facts: Facts, isCluster: Bool) async throws {
        guard !facts.isReplica || facts.isSynchronised else {
            throw CommandFailure(
                .failed,
                "\(connection.name) is a replica, and neither INFO nor ROLE says that it is synchronised, so keys may be "
                    + "missing\nimport from its primary; if that is lost, send the replica REPLICAOF NO ONE first")
        }
        // `CLUSTER NODES` shows such a slot as `[slot->-node]` or `[slot-<-node]`.
        guard isCluster, try await connection.perform(["CLUSTER", "NODES"]).text?.contains(/\[\d+-[<>]-/) == true
        else { return }
        throw CommandFailure(
            .failed, "\(connection.name) is migrating slots, so keys may be missing: run it again later")
    }

    // MARK: Databases

    /// Those that have keys. Each is looked into, because `INFO` may leave some out.
    private static func databases(of connection: RedisConnection, _ facts: Facts, isCluster: Bool) async throws -> Set<
        Int
    > {
        let listed = facts.info.keys.compactMap {
            $0.wholeMatch(of: /db(\d+)/).flatMap { Int($0.1) }
        }
        var used = Set(listed)
        for number in 0 ..< mostDatabases {
            if number > 0, let error = try await connection.ask("SELECT", "\(number)").error {
                // Any other error says that there is no such database.
                guard error.hasPrefix("NOPERM"), !isCluster else { break }
                throw connection.refusal(of: "SELECT", error)
            }
            let page = try await connection.perform(["SCAN", "0"]).page
            guard page?.cursor != nil || page?.items.isEmpty != true else { continue }
            used.insert(number)
            // One such database is enough to refuse the import.
            if number >= RedisDatabase.count { break }
        }
        return used
    }
}

/// What a server says about itself. `HELLO` needs no permission, but only Redis 6 and later have it.
private struct Facts {
    let info: [String: String]
    /// `standalone`, `cluster` or `sentinel`.
    let mode: String?
    let isReplica: Bool
    let isSynchronised: Bool

    init(_ connection: RedisConnection) async throws {
        let lines = try await connection.ask("INFO").text?.split(whereSeparator: \.isNewline) ?? []
        let fields = lines.map { $0.split(separator: ":", maxSplits: 1).map(String.init) }.filter { $0.count == 2 }
        info = Dictionary(fields.map { ($0[0], $0[1]) }) { first, _ in first }
        let hello: [String] = try await connection.ask("HELLO", "2").elements?.map { $0.text ?? "" } ?? []
        func said(_ name: String) -> String? { hello.drop { $0 != name }.dropFirst().first }
        // Of a replica: `slave`, its primary's host and port, the state of the link, and an offset.
        let role: [String] = try await connection.ask("ROLE").elements?.map { $0.text ?? "" } ?? []
        let roles: [String?] = [said("role"), info["role"], role.first]
        let links: [String?] = [info["master_link_status"], role.dropFirst(3).first]
        mode = said("mode") ?? info["redis_mode"]
        isReplica = roles.contains("slave") || roles.contains("replica")
        isSynchronised = links.contains("up") || links.contains("connected")
    }
}

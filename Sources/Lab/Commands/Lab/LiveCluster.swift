// A running cluster as a model needs it: who there is, in which zones, and how long messages take, by the nodes' own account.

import CoterieCommandSupport
import CoterieHTTP
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import NIOCore

/// What `--live` asks.
struct LiveCluster: Sendable {
    let layout: Layout
    let times: ClusterTimes
    /// What a message between zones takes more, in milliseconds.
    let zoneDelay: Double

    /// - Parameters:
    ///   - replicas: the greatest N that is looked at.
    ///   - zoneDelay: stands in place of what was measured between zones.
    init(_ options: ClusterOptions, replicas: Int, zoneDelay: TimeSpan?) async throws {
        let known = try options.find()
        let (described, _) = try await AdminClient(cluster: known).get(
            "/admin/layout?owners=true", as: LayoutDescription.self)
        layout = try Self.layout(described, replicas: replicas)
        var reports: [FreshnessReport] = []
        for member in layout.members {
            // One that is down has nothing to tell.
            if let report = try? await Self.report(of: member, known) { reports.append(report) }
        }
        // A way is half of a read's round trip, and includes what the processes take.
        let near = reports.flatMap { ($0.nearReads ?? $0.reads).quantiles }.map { $0 / 2 }.sorted()
        let far = reports.flatMap { $0.farReads?.quantiles ?? [] }.map { $0 / 2 }.sorted()
        let own = reports.flatMap(\.ownWrites.quantiles)
        guard !near.isEmpty || !far.isEmpty, !own.isEmpty else {
            let counts = reports.reduce(0) { $0 + $1.reads.count + $1.writes.count }
            throw CommandFailure(
                .failed,
                "the nodes of \(described.cluster) have measured \(counts) answers of each other, and both reads and writes are "
                    + "needed: use the cluster for a while, or give --latency instead of --live")
        }
        if layout.spansZones, far.isEmpty, zoneDelay == nil {
            throw CommandFailure(
                .failed,
                "no read of \(described.cluster) has crossed zones yet: give --zone-delay, or read with r=all for a while"
            )
        }
        // Where no zone has two nodes, no message stays in one.
        let way = near.isEmpty ? [0] : near
        var times = ClusterTimes(way: .samples(way), zoneDelay: zoneDelay?.inMilliseconds ?? 0)
            .following(nodes: layout.members.count)
        if zoneDelay == nil, !far.isEmpty { times.farWay = .samples(far) }
        times.fsync = .samples(own)
        times.patience = reports.map(\.patienceMilliseconds).max() ?? 0
        if reports.allSatisfy(\.asksAll) { times.hedgeAfter = 0 }
        self.times = times
        self.zoneDelay =
            zoneDelay?.inMilliseconds ?? (far.isEmpty ? 0 : max(0, far[far.count / 2] - way[way.count / 2]))
    }

    private struct Stats: Decodable {
        struct Own: Decodable { let freshness: FreshnessReport? }
        let coterie: Own
    }

    private static func report(of member: Member, _ cluster: KnownCluster) async throws -> FreshnessReport? {
        let answer = try await HTTPCall(
            endpoint: member.http, path: "/stats", timeout: .seconds(5), security: cluster.security
        ).perform()
        return try JSONDecoder().decode(Stats.self, from: Data(answer.body.readableBytesView)).coterie.freshness
    }

    /// The cluster's members and owners. For more replicas than it has, the first layout that those members would get.
    private static func layout(_ described: LayoutDescription, replicas: Int) throws -> Layout {
        let members = try described.members.map { member in
            Member(
                number: MemberNumber(member.number), name: member.name, zone: member.zone, weight: member.weight,
                peer: try Endpoint.parse(member.peer), http: try Endpoint.parse(member.http))
        }
        guard replicas <= members.count else {
            throw CommandFailure(.usage, "--n \(replicas): \(described.cluster) has \(members.count) nodes")
        }
        let first = try Layout(
            first: ClusterDefinition(
                name: described.cluster, partitions: described.partitions, replicas: max(replicas, described.replicas),
                members: members))
        guard first.replicas == described.replicas, let owners = described.owners else { return first }
        return try Layout(
            clusterName: first.clusterName, hashKey: first.hashKey, epoch: first.epoch,
            partitionCount: first.partitionCount, replicas: first.replicas, members: first.members,
            bucketTypes: first.bucketTypes, owners: owners.joined().map { MemberNumber($0) })
    }
}

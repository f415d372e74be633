// A running cluster as a model needs it: who there is, in which zones, and how long messages take, by the nodes' own account.

import CoterieCommandSupport
import CoterieHTTP
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import NIOCore

/// What `--live` asks.
struct LiveCluster: Sendable {
    let profile: LatencyProfile
    let layout: Layout
    /// How many milliseconds later owners are told that a write does not need.
    let patience: Double
    let asksAll: Bool

    /// - Parameter replicas: the greatest N that is looked at.
    init(_ options: ClusterOptions, replicas: Int) async throws {
        let known = try options.find()
        let (described, _) = try await AdminClient(cluster: known).get("/admin/layout", as: LayoutDescription.self)
        layout = try Self.layout(described, replicas: replicas)
        var reports: [FreshnessReport] = []
        for member in layout.members {
            // One that is down has nothing to tell.
            if let report = try? await Self.report(of: member, known) { reports.append(report) }
        }
        let (reads, writes) = (reports.flatMap(\.reads.quantiles), reports.flatMap(\.writes.quantiles))
        let own = reports.flatMap(\.ownWrites.quantiles)
        guard !reads.isEmpty, !writes.isEmpty, !own.isEmpty else {
            let counts = reports.reduce(0) { $0 + $1.reads.count + $1.writes.count }
            throw CommandFailure(
                .failed,
                "the nodes of \(described.cluster) have measured \(counts) answers of each other, and both reads and writes are "
                    + "needed: use the cluster for a while, or give --latency instead of --live")
        }
        patience = reports.map(\.patienceMilliseconds).max() ?? 0
        asksAll = reports.allSatisfy(\.asksAll)
        profile = LatencyProfile(live: described.cluster, reads: reads, writes: writes, ownWrites: own)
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

    /// The cluster's members under a layout of so many replicas.
    private static func layout(_ described: LayoutDescription, replicas: Int) throws -> Layout {
        let members = try described.members.map { member in
            Member(
                number: MemberNumber(member.number), name: member.name, zone: member.zone, weight: member.weight,
                peer: try Endpoint.parse(member.peer), http: try Endpoint.parse(member.http))
        }
        guard replicas <= members.count else {
            throw CommandFailure(.usage, "--n \(replicas): \(described.cluster) has \(members.count) nodes")
        }
        return try Layout(
            first: ClusterDefinition(
                name: described.cluster, partitions: described.partitions, replicas: replicas, members: members))
    }
}

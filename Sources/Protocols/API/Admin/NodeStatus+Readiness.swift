// Whether a node can serve default quorums. Those are the majorities of the bucket type `default`: a type with fewer replicas would
// make every node unready as soon as one is away.

import CoterieRing

extension NodeStatus {
    /// The `X-Coterie-Error` of a node that has no layout yet. The request has had no effect, and another node can be asked.
    package static let notAMemberCode = "not_a_member"

    /// Sets `partitionsWithoutQuorum` by the peers and by the node's own service and disk.
    /// - Parameter layout: with its owners.
    /// - Parameter others: what other members say of themselves, which a node does not know.
    public mutating func countPartitionsWithoutQuorum(in layout: LayoutDescription, others: [NodeStatus] = []) {
        let reached = Set(peers.filter { $0.connected && $0.state != .dead }.map(\.number) + [number])
        let available = reached.subtracting(
            (others + [self]).filter { $0.service != "serving" || $0.disk != nil }.map(\.number))
        let n = layout.bucketTypes.first { $0.name == BucketType.defaultName }?.n ?? layout.replicas
        partitionsWithoutQuorum = layout.owners?.count { $0.prefix(n).count(where: available.contains) <= n / 2 }
    }

    /// Why the node cannot serve default quorums; nil if it can. Anybody may read it, so it names no member.
    package var unreadiness: String? {
        if service == "starting" || service == "introducing" { return "the node is \(service)" }
        guard let count = partitionsWithoutQuorum, count > 0 else { return nil }
        let away = peers.count { !$0.connected || $0.state == .dead }
        let causes = [
            away > 0 ? "\(away) of \(peers.count + 1) members cannot be reached" : nil,
            service != "serving" ? "this node is \(service)" : nil, disk.map { "this node's disk is \($0)" },
        ]
        return "\(count) \(count == 1 ? "partition lacks" : "partitions lack") a quorum: "
            + causes.compactMap(\.self).joined(separator: ", ")
    }
}

// Whether a node can serve default quorums. Those are the majorities of the bucket type `default`: a type with fewer replicas would
// make every node unready as soon as one is away.

import CoteriePrimitives
import CoterieRing

extension NodeStatus {
    /// Sets `partitionsWithoutQuorum` by the peers and by the node's own service and disk.
    public mutating func countPartitionsWithoutQuorum(in layout: Layout) {
        var available = Set(peers.filter { $0.connected && $0.state != .dead }.map { MemberNumber($0.number) })
        if service == "serving", disk == nil { available.insert(MemberNumber(number)) }
        let n = layout.bucketType(named: BucketType.defaultName)?.n ?? layout.replicas
        partitionsWithoutQuorum = layout.partitions.count {
            layout.slots(of: $0).prefix(n).count(where: available.contains) <= n / 2
        }
    }

    /// Why the node cannot serve default quorums; nil if it can. Anybody may read it, so it names no member.
    var unreadiness: String? {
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

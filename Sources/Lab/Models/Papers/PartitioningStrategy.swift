// How evenly keys lie on nodes, by the way in which the hash space is given to them: DeCandia et al., "Dynamo: Amazon's Highly
// Available Key-value Store", SOSP 2007, section 6.2 and figure 8. The load is that of equally popular keys: the share of the
// hash space in whose preference lists a node stands.

import CoterieLatency
import CoteriePrimitives
import CoterieRing

/// A way to place keys.
public enum PartitioningStrategy: String, CaseIterable, Sendable, Encodable {
    /// Each node takes random points of the ring; the arcs between them are the partitions.
    case randomTokens = "T random tokens"
    /// Each node takes random points; the partitions are equal arcs, each on the nodes that follow it. With far more partitions
    /// than points it would be as good as the first; here, as in the others, there are as many.
    case equalPartitions = "random tokens, equal partitions"
    /// Each node takes as many of the equal partitions.
    case equalShares = "Q/S equal partitions each"
    /// This store's: equal partitions, whose owners are computed.
    case coterie = "Coterie"

    /// The mean load of a node divided by that of the most loaded one, for one ring drawn from the seed.
    ///
    /// - Parameter replicas: how many nodes keep a key, at most `nodes`.
    /// - Throws: where this store allows no such layout.
    public func efficiency(nodes: Int, replicas: Int, tokens: Int, seed: UInt64) throws(LayoutError) -> Double {
        precondition(replicas >= 1 && replicas <= nodes && tokens >= 1, "\(replicas) replicas, \(nodes) nodes")
        var draws = SeededGenerator(seed: seed)
        let count = nodes * tokens
        let loads: [Double]
        switch self {
        case .randomTokens:
            let ring = TokenRing(nodes: nodes, tokens: tokens, &draws)
            loads = ring.loads(replicas: replicas)
        case .equalPartitions:
            let ring = TokenRing(nodes: nodes, tokens: tokens, &draws)
            loads = ring.loads(replicas: replicas, equalPartitions: count)
        case .equalShares:
            var owners = (0 ..< count).map { $0 % nodes }
            draws.shuffle(&owners)
            loads = TokenRing(equalArcsOf: owners, nodes: nodes).loads(replicas: replicas)
        case .coterie: loads = try Self.coterie(nodes: nodes, replicas: replicas, partitions: count)
        }
        return loads.reduce(0, +) / Double(nodes) / (loads.max() ?? 1)
    }

    private static func coterie(nodes: Int, replicas: Int, partitions: Int) throws(LayoutError) -> [Double] {
        let layout = try Layout.ofEqualNodes(nodes, replicas: replicas, partitions: partitions)
        var loads = [Double](repeating: 0, count: nodes)
        for owner in layout.owners { loads[Int(owner.rawValue) - 1] += 1 }
        return loads
    }
}

/// Dynamo's ring: points, each of a node.
struct TokenRing {
    private var points: [(place: Double, node: Int)]
    private let nodes: Int

    init(nodes: Int, tokens: Int, _ draws: inout SeededGenerator) {
        points = []
        for node in 0 ..< nodes {
            for _ in 0 ..< tokens { points.append((draws.positiveUnit(), node)) }
        }
        points.sort { $0 < $1 }
        self.nodes = nodes
    }

    /// Equal arcs, each ending at a point of its owner.
    init(equalArcsOf owners: [Int], nodes: Int) {
        points = owners.enumerated().map { (Double($0.offset + 1) / Double(owners.count), $0.element) }
        self.nodes = nodes
    }

    /// The first different nodes from a point on, clockwise.
    private func preferenceList(from point: Int, _ replicas: Int) -> [Int] {
        var list: [Int] = []
        var next = point
        while list.count < replicas {
            let node = points[next % points.count].node
            if !list.contains(node) { list.append(node) }
            next += 1
        }
        return list
    }

    /// The nodes that keep a key at this place of the ring, 0 to 1.
    func owners(of place: Double, _ replicas: Int) -> [Int] {
        let point = points.indices.partitionPoint { points[$0].place < place }
        return preferenceList(from: point, replicas)
    }

    /// Each node's part of the hash space, where the arc before each point is a partition.
    func loads(replicas: Int) -> [Double] {
        var loads = [Double](repeating: 0, count: nodes)
        for point in points.indices {
            let before = point == 0 ? points[points.count - 1].place - 1 : points[point - 1].place
            for node in preferenceList(from: point, replicas) { loads[node] += points[point].place - before }
        }
        return loads
    }

    /// Each node's part, where each of so many equal partitions lies on the nodes that follow its end.
    func loads(replicas: Int, equalPartitions count: Int) -> [Double] {
        var loads = [Double](repeating: 0, count: nodes)
        var point = 0
        for partition in 1 ... count {
            let end = Double(partition) / Double(count)
            while point < points.count, points[point].place < end { point += 1 }
            for node in preferenceList(from: point, replicas) { loads[node] += 1 / Double(count) }
        }
        return loads
    }
}

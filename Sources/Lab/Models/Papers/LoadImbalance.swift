// Dynamo's figure 6: how many nodes are out of balance, against how much is asked (DeCandia et al., SOSP 2007, section 6.2). In a busy
// hour many keys are popular, and lie evenly over the nodes; in a quiet one few are, and some nodes have more of them by chance. What
// is left under much load is the unevenness of the placement itself.

import CoterieLatency
import CoteriePrimitives
import CoterieRing

/// The share of nodes whose load is far from the mean, for growing loads.
public struct LoadImbalance: Sendable, Encodable {
    public struct Row: Sendable, Encodable {
        /// Relative to the peak.
        public let load: Double
        public let popularKeys: Int
        /// With random tokens, as Dynamo had them then, and with this store's computed owners.
        public let randomTokens: Double
        public let coterie: Double
    }

    /// A node is out of balance if its load is more than this share of the mean away from it.
    public static let tolerance = 0.15
    /// As printed: about so many at an eighth of the peak, and at the peak.
    public static let printed = (low: 0.2, high: 0.1)

    public let nodes: Int
    public let tokens: Int
    public let rows: [Row]

    /// - Parameters:
    ///   - keys: popular ones at the peak, each as popular.
    ///   - rings: drawn for each row, each with keys of its own.
    public init(
        nodes: Int, replicas: Int = 3, tokens: Int = 64, keys: Int = 8_000, rings: Int, seed: UInt64
    ) throws(LayoutError) {
        (self.nodes, self.tokens) = (nodes, tokens)
        let layout = try Layout.ofEqualNodes(nodes, replicas: replicas)
        let lists = layout.partitions.map { partition in
            layout.preferenceList(for: Group(partition: partition, n: UInt8(replicas))).primaries
                .map { Int($0.rawValue) - 1 }
        }
        var draws = SeededGenerator(seed: seed)
        var rows: [Row] = []
        for part in [8, 6, 4, 3, 2, 1] {
            let popular = keys / part
            var outside = (random: 0, coterie: 0)
            for _ in 0 ..< rings {
                let ring = TokenRing(nodes: nodes, tokens: tokens, &draws)
                var loads = (random: [Int](repeating: 0, count: nodes), coterie: [Int](repeating: 0, count: nodes))
                for _ in 0 ..< popular {
                    let place = draws.positiveUnit()
                    for node in ring.owners(of: place, replicas) { loads.random[node] += 1 }
                    for node in lists[min(Int(place * Double(lists.count)), lists.count - 1)] {
                        loads.coterie[node] += 1
                    }
                }
                let mean = Double(popular * replicas) / Double(nodes)
                func far(_ loads: [Int]) -> Int { loads.count { abs(Double($0) / mean - 1) > Self.tolerance } }
                outside.random += far(loads.random)
                outside.coterie += far(loads.coterie)
            }
            let all = Double(rings * nodes)
            rows.append(
                Row(
                    load: 1 / Double(part), popularKeys: popular, randomTokens: Double(outside.random) / all,
                    coterie: Double(outside.coterie) / all))
        }
        self.rows = rows
    }
}

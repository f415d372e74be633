// Dynamo's figure 8: how evenly the load lies, against the number of tokens of each node.

import CoterieRing

/// The efficiency of every strategy, as a mean over rings drawn from seeds.
public struct PartitioningComparison: Sendable, Encodable {
    public struct Row: Sendable, Encodable {
        public let tokens: Int
        /// In the order of `PartitioningStrategy.allCases`; nil where this store has no such layout.
        public let efficiencies: [Double?]
    }

    public let nodes: Int
    public let replicas: Int
    public let rings: Int
    public let seed: UInt64
    public let strategies = PartitioningStrategy.allCases.map(\.rawValue)
    public let rows: [Row]

    /// O(rings × nodes × Σ tokens).
    public init(nodes: Int, replicas: Int, tokens: [Int], rings: Int, seed: UInt64) {
        (self.nodes, self.replicas, self.rings, self.seed) = (nodes, replicas, rings, seed)
        rows = tokens.map { tokens in
            Row(
                tokens: tokens,
                efficiencies: PartitioningStrategy.allCases.map { strategy in
                    // What is computed needs no second look.
                    let rings = strategy == .coterie ? 1 : rings
                    var sum = 0.0
                    for ring in 0 ..< rings {
                        guard
                            let found = try? strategy.efficiency(
                                nodes: nodes, replicas: replicas, tokens: tokens, seed: seed &+ UInt64(ring))
                        else { return nil }
                        sum += found
                    }
                    return sum / Double(rings)
                })
        }
    }

    /// The figure.
    public var plot: TextPlot {
        let series = PartitioningStrategy.allCases.enumerated().map { index, strategy in
            TextPlot.Series(
                strategy.rawValue,
                rows.compactMap { row in row.efficiencies[index].map { (Double(row.tokens), $0) } })
        }
        return TextPlot(series, title: "tokens of each node; efficiency")
    }

    /// The fewest tokens with which a strategy reaches an efficiency; nil where it does not with any of them.
    public func tokens(of strategy: PartitioningStrategy, toReach efficiency: Double) -> Int? {
        guard let place = PartitioningStrategy.allCases.firstIndex(of: strategy) else { return nil }
        // From there on: a single token of each is even by chance of having no choice.
        var found: Int?
        for row in rows.reversed() {
            guard let reached = row.efficiencies[place], reached >= efficiency else { break }
            found = row.tokens
        }
        return found
    }
}

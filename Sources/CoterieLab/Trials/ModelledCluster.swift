// What the model of a run has to know: of the cluster, and of those who use it.

import CoterieLatency
import CoteriePrimitives

/// A cluster as messages see it. Times are in milliseconds.
public struct ModelledCluster: Sendable {
    public var nodes: Int
    /// Of each group of keys, as numbers below `nodes`; writes go to the first. All have as many.
    public var owners: [[Int]]
    /// To which group each key belongs.
    public var groups: [Int]
    /// What every message between nodes is delayed by.
    public var way: LatencyDistribution
    /// From one process to another without that delay, until it is handled.
    public var hop: LatencyDistribution
    /// Until what a node has stored is durable.
    public var fsync: LatencyDistribution
    /// How late timers are: those that end a delay, and those that make a request when it is due.
    public var wake: LatencyDistribution

    public init(
        nodes: Int, owners: [[Int]], groups: [Int], way: LatencyDistribution, hop: LatencyDistribution,
        fsync: LatencyDistribution, wake: LatencyDistribution
    ) {
        (self.nodes, self.owners, self.groups) = (nodes, owners, groups)
        (self.way, self.hop, self.fsync, self.wake) = (way, hop, fsync, wake)
    }

    /// The same for keys that are inserted later.
    func owners(of key: Int) -> [Int] { owners[groups[key % groups.count]] }

    var problem: String? {
        if let problem = way.problem ?? hop.problem ?? fsync.problem ?? wake.problem { return problem }
        guard let n = owners.first?.count, n > 0, owners.allSatisfy({ $0.count == n }) else {
            return "every group has as many owners, at least one"
        }
        guard owners.joined().allSatisfy((0 ..< nodes).contains) else { return "an owner is none of \(nodes) nodes" }
        return !groups.isEmpty && groups.allSatisfy(owners.indices.contains) ? nil : "a key has no group"
    }
}

/// Who uses a cluster: which requests arrive when. Values, so that a model can ask the same of them as a run does.
public protocol RequestSource: Sendable {
    /// Until the next request arrives, in milliseconds.
    func wait(_ draws: inout SeededGenerator) -> Double
    func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation
    /// Which of so many keys a request is for.
    func key(among count: Int, _ draws: inout SeededGenerator) -> Int
    /// How long after its acknowledgement a write is looked for, once or more, in milliseconds.
    func looks(_ draws: inout SeededGenerator) -> [Double]
}

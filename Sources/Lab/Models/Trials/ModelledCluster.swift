// What the model of a run has to know: of the cluster, and of those who use it.

import CoteriePrimitives
import CoterieRing

/// A cluster as messages see it.
public struct ModelledCluster: Sendable {
    /// The zone of each node.
    public var zones: [String]
    /// Of each group of keys, as indexes of nodes, the preferred one first. All have as many.
    public var owners: [[Int]]
    /// To which group each key belongs.
    public var groups: [Int]
    /// Each part of the trials moves the keys to other groups, so that the result does not depend on where the hottest key lies.
    public var shufflesKeys = false
    /// The zone of all clients. Nil: each request comes from the zone of a random node.
    public var clientZone: String?
    public var times: ClusterTimes

    public init(zones: [String], owners: [[Int]], groups: [Int], times: ClusterTimes) {
        (self.zones, self.owners, self.groups, self.times) = (zones, owners, groups, times)
    }

    /// The groups are the layout's partitions, with `n` owners each.
    public init(_ layout: Layout, n: Int, groups: [Int], times: ClusterTimes) {
        let numbers = layout.members.map(\.number)
        let owners = layout.partitions.map {
            layout.preferenceList(for: Group(partition: $0, n: UInt8(n))).primaries.compactMap(numbers.firstIndex)
        }
        self.init(zones: layout.members.map(\.zone), owners: owners, groups: groups, times: times)
    }

    var nodes: Int { zones.count }
    var replicas: Int { owners[0].count }

    var problem: String? {
        if let problem = times.problem { return problem }
        guard let n = owners.first?.count, n > 0, owners.allSatisfy({ $0.count == n }) else {
            return "every group has as many owners, at least one"
        }
        guard owners.joined().allSatisfy(zones.indices.contains) else { return "an owner is none of \(nodes) nodes" }
        if let clientZone, !zones.contains(clientZone) { return "no node is in the clients' zone \(clientZone)" }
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

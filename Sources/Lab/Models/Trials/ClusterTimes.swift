// What the steps of a request take in a modelled cluster, and the nodes' settings that decide who is asked when.

import CoterieLatency

/// The times of a cluster, in milliseconds.
public struct ClusterTimes: Sendable {
    /// What every message between two nodes of one zone is delayed by.
    public var way: LatencyDistribution
    /// The same between zones.
    public var farWay: LatencyDistribution
    /// From one process to another without that delay, until it is handled.
    public var hop = LatencyDistribution.constant(0)
    /// Until what a node has stored is durable.
    public var fsync = LatencyDistribution.constant(0)
    /// How late timers are: those that end a delay, and those that make a request when it is due.
    public var wake = LatencyDistribution.constant(0)
    /// `transport.patience`: the longest that a copy waits which its write does not count on. With 0 none waits.
    public var patience = 0.0
    /// The mean time between the background messages of a connection, which take waiting copies along; nil if there are none.
    public var chatter: Double?
    /// `replication.hedgeAfter`. With 0 a read asks all owners at once.
    public var hedgeAfter = 0.0

    /// - Parameter zoneDelay: what a message between zones takes beyond `way`.
    public init(way: LatencyDistribution, zoneDelay: Double = 0) {
        self.way = way
        farWay = zoneDelay > 0 ? .sum(way, .constant(zoneDelay)) : way
    }

    var problem: String? { [way, farWay, hop, fsync, wake].lazy.compactMap(\.problem).first }
}

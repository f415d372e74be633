// What somebody needs of a cluster, before they know which quorums give it.

/// Limits that a choice of quorums must keep. Latencies are in milliseconds, at the 99th percentile.
public struct QuorumWish: Hashable, Sendable {
    /// The longest that 99 % of reads may take.
    public var read: Double?
    /// The longest that 99 % of writes may take.
    public var write: Double?
    /// The share of reads, 0 to 1, that may miss a write acknowledged `within` before; 0 asks for quorums that meet.
    public var stale: Double?
    /// How long after a write's acknowledgement `stale` must hold.
    public var within: Double
    /// What may be lost while every key stays readable and writable.
    public var survive: ToleratedLoss
    /// How often things are down; nothing is asked of what that leaves.
    public var outages: Outages
    /// The zone of all clients; nil if every zone has clients.
    public var clientZone: String?

    public init(
        read: Double? = nil, write: Double? = nil, stale: Double? = nil, within: Double = 0,
        survive: ToleratedLoss = .nothing, outages: Outages = Outages(member: 0.01, zone: 0.001)
    ) {
        self.read = read
        self.write = write
        self.stale = stale
        self.within = within
        self.survive = survive
        self.outages = outages
    }
}

// What the model says of ordered commands, as figures for tables and files.

import CoterieLatency

/// The predicted latencies of ordered commands for one N, in milliseconds. They are never stale.
public struct OrderedForecast: Sendable, Encodable {
    public struct Route: Sendable, Encodable {
        public let write: QuorumForecast.Latencies
        /// A failed condition, or an ordered read.
        public let refusal: QuorumForecast.Latencies

        init(writes: LatencyCounts, refusals: LatencyCounts) { (write, refusal) = (.init(writes), .init(refusals)) }
    }

    public let n: Int
    public let atHolder: Route
    public let forwarded: Route

    public init(_ trials: OrderedTrials) {
        n = trials.n
        atHolder = Route(writes: trials.atHolder.writes, refusals: trials.atHolder.refusals)
        forwarded = Route(writes: trials.forwarded.writes, refusals: trials.forwarded.refusals)
    }

    /// From two plays of ordered commands.
    public init(atHolder: LoadedTrials, forwarded: LoadedTrials) {
        n = atHolder.plan.cluster.replicas
        self.atHolder = Route(writes: atHolder.writes, refusals: atHolder.reads)
        self.forwarded = Route(writes: forwarded.writes, refusals: forwarded.reads)
    }
}

// What the model says of ordered commands, as figures for tables and files.

import CoterieLatency

/// The predicted latencies of ordered commands for one N, in milliseconds. They are never stale.
public struct OrderedForecast: Sendable, Encodable {
    public struct Route: Sendable, Encodable {
        public let write: QuorumForecast.Latencies
        /// A failed condition, or an ordered read.
        public let refusal: QuorumForecast.Latencies

        init(_ route: OrderedTrials.Route) { (write, refusal) = (.init(route.writes), .init(route.refusals)) }
    }

    public let n: Int
    public let atHolder: Route
    public let forwarded: Route

    public init(_ trials: OrderedTrials) {
        (n, atHolder, forwarded) = (trials.n, Route(trials.atHolder), Route(trials.forwarded))
    }
}

// Ordered commands, measured against the same wish as the quorums.

import CoterieLatency
import CoterieRing

/// What ordered commands cost with one N on one layout.
public struct OrderedChoice: Sendable, Encodable {
    public let forecast: OrderedForecast
    /// The expected share of keys that have a majority of their owners up. Fallbacks never count.
    public let available: Double
    /// What the wish asked for and ordered commands do not keep, in words. Latency limits must hold through any node.
    public let misses: [String]

    public init(_ forecast: OrderedForecast, on layout: Layout, for wish: QuorumWish) {
        let (n, majority) = (forecast.n, forecast.n / 2 + 1)
        self.forecast = forecast
        available = Availability(of: layout, n: n, under: wish.outages).writes(w: majority, sloppy: false)
        let route = layout.members.count > 1 ? forecast.forwarded : forecast.atHolder
        var misses: [String] = []
        for (kind, time, limit) in [("reads", route.refusal, wish.read), ("writes", route.write, wish.write)] {
            guard let limit, time.p99.value > limit else { continue }
            misses.append("99 % of ordered \(kind) take up to \(Figures.milliseconds(time.p99.value)) ms")
        }
        if !Survival(of: layout, n: n, after: wish.survive).writes(w: majority, sloppy: false) {
            misses.append("some keys have no majority after the loss of \(wish.survive.words)")
        }
        self.misses = misses
    }
}

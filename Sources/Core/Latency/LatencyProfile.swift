// What a cluster's messages take, each kind by its own distribution, and where coordinators stand. The four published ones
// are fits to production systems: Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums", VLDB
// 2012, table 3 and section 5.5.

/// The latencies of a replicated store in the WARS model.
public struct LatencyProfile: Hashable, Sendable {
    /// Where those that carry requests stand among the replicas. A write's and a read's coordinator are independent.
    public enum Coordinator: Hashable, Sendable {
        /// As far from all replicas.
        case outside
        /// Beside one replica drawn at random; each message to or from any other takes so many milliseconds more.
        case beside(distance: Double)
        /// Itself a replica drawn at random, which needs no message: it has a write at once, and takes so long to acknowledge
        /// it (an fsync), and to answer a read. The others are asked by messages.
        case replica(acknowledges: LatencyDistribution, answers: LatencyDistribution = .constant(0))
    }

    /// What a person calls it.
    public var name: String
    /// A write on its way to a replica.
    public var w: LatencyDistribution
    /// Its acknowledgement on the way back.
    public var a: LatencyDistribution
    /// A read on its way to a replica.
    public var r: LatencyDistribution
    /// Its answer on the way back.
    public var s: LatencyDistribution
    public var coordinator: Coordinator
    /// `a` is how long a write takes there and back, `s` how long a read does: what one clock can measure where there are two
    /// hosts. A read is as long on its way there as back.
    public var hasRoundTrips = false

    public init(
        name: String, w: LatencyDistribution, a: LatencyDistribution, r: LatencyDistribution, s: LatencyDistribution,
        coordinator: Coordinator = .outside
    ) {
        self.name = name
        self.w = w
        self.a = a
        self.r = r
        self.s = s
        self.coordinator = coordinator
    }

    /// Writes take `w`, everything else `others`.
    init(_ name: String, w: LatencyDistribution, others: LatencyDistribution, _ coordinator: Coordinator = .outside) {
        self.init(name: name, w: w, a: others, r: others, s: others, coordinator: coordinator)
    }

    /// The first thing that is wrong with it, named; nil where nothing is.
    public var problem: String? {
        for (name, latency) in [("w", w), ("a", a), ("r", r), ("s", s)] {
            if let problem = latency.problem { return "\(name): \(problem)" }
        }
        switch coordinator {
        case .outside: return nil
        case .beside(let distance):
            return LatencyDistribution.constant(distance).problem.map { "the coordinator's distance: \($0)" }
        case .replica(let acknowledges, let answers):
            return (acknowledges.problem ?? answers.problem).map { "the coordinator's own replica: \($0)" }
        }
    }
}

extension LatencyProfile {
    /// LinkedIn's Voldemort on solid-state disks.
    public static let lnkdSSD = LatencyProfile("lnkd-ssd", w: quick, others: quick)
    /// LinkedIn's Voldemort on spinning disks.
    public static let lnkdDisk = LatencyProfile("lnkd-disk", w: spinning, others: quick)
    /// Yammer's Riak. The paper prints a shape of 3.35 for writes; its authors' simulator, and so their table, has 3.5.
    public static let ymmr = LatencyProfile(
        "ymmr", w: body(0.939, scale: 3, shape: 3.5, rate: 0.0028),
        others: body(0.982, scale: 1.5, shape: 3.8, rate: 0.0217))
    /// Replicas in three places 75 ms from each other, clients beside one of them.
    public static let wan = LatencyProfile("wan", w: spinning, others: quick, .beside(distance: 75))

    /// All that have a name.
    public static let published = [lnkdSSD, lnkdDisk, ymmr, wan]

    private static let quick = body(0.9122, scale: 0.235, shape: 10, rate: 1.66)
    private static let spinning = body(0.38, scale: 1.05, shape: 1.51, rate: 0.183)

    /// A Pareto body of this weight with an exponential tail.
    private static func body(_ weight: Double, scale: Double, shape: Double, rate: Double) -> LatencyDistribution {
        .mixture([.init(weight, .pareto(scale: scale, shape: shape)), .init(1 - weight, .exponential(mean: 1 / rate))])
    }
}

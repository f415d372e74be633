// The model of Coterie under load, behind `lab advise`, `lab run` and `lab simulate`.
//
// Messages of one TCP connection do not overtake each other: one that is long on its way holds up all behind it, the write, its
// acknowledgement and the reads that are to find it. How often, and which of them together, depends on everything else that the
// cluster does; trials that draw each message by itself (QuorumTrials) know nothing of it. So here the requests of a run are played
// in virtual time: each message draws how long it takes, and arrives no sooner than the one before it on its connection.
//
// As in the cluster, a client asks an owner in its zone, which has a write at once and answers a read first. A copy that a write does
// not count on is sent late. A read asks the owners that it needs, the others if those are late or differ, and repairs what it finds
// stale. Nothing fails; there are no hints and no anti-entropy.
//
// Ordered commands run at their group's first owner, one batch at a time. A batch waits for a majority, and for its fsyncs if it writes.

import CoterieLatency
import CoteriePrimitives
import CoterieRing

/// Requests of one load on one cluster, for one R and W.
public struct LoadedTrials: PartedTrials {
    /// What is played.
    public struct Plan: Sendable {
        /// Which node a client asks for an ordered command.
        public enum OrderedEntry: Sendable { case inItsZone, atHolder, atAnotherNode }

        public var cluster: ModelledCluster
        public var source: any RequestSource
        public var r: Quorum
        public var w: Quorum
        /// If set, every request is an ordered command, and `r` and `w` play no part.
        public var ordered: OrderedEntry?
        /// If set, each write is looked for once, so many milliseconds after its acknowledgement, and not when the source says.
        public var lookAfter: Double?
        /// So many requests of the source make a part.
        public var requestsOfPart = 10_000

        public init(_ cluster: ModelledCluster, _ source: any RequestSource, r: Quorum = .quorum, w: Quorum = .quorum) {
            (self.cluster, self.source, self.r, self.w) = (cluster, source, r, w)
        }
    }

    /// Until connections are as busy as they will be, in milliseconds. What is asked before does not count, up to a fifth of a part.
    static let warming = 500.0

    public let plan: Plan
    public let seed: UInt64
    public private(set) var reads = LatencyCounts()
    public private(set) var writes = LatencyCounts()
    /// How soon writes are seen by reads that came first.
    public private(set) var curve = FreshnessCurve()
    private var missedByWorkload = 0
    private var looks = (all: 0, missed: 0)

    /// The cluster must make sense, and `r` and `w` be 1 to its owners of a key.
    public init(_ plan: Plan, seed: UInt64) {
        if let problem = plan.cluster.problem { preconditionFailure("this is no cluster: \(problem)") }
        let n = plan.cluster.replicas
        precondition(
            [plan.r, plan.w].allSatisfy { (1 ... n).contains($0.resolved(n: n)) }, "n=\(n) r=\(plan.r) w=\(plan.w)")
        (self.plan, self.seed) = (plan, seed)
    }

    /// The share of all the workload's reads that miss an acknowledged write.
    public var stale: Estimate { .share(missedByWorkload, of: reads.count) }

    /// The share of the reads that begin `lookAfter` after a write's acknowledgement, and miss a write as old as that.
    public var staleAfterWrite: Estimate { .share(looks.missed, of: looks.all) }

    mutating func note(_ latency: Double, isRead: Bool) {
        if isRead { reads.record(latency) } else { writes.record(latency) }
    }

    mutating func note(_ verdict: StalenessLedger.Verdict, isProbe: Bool) {
        if isProbe {
            looks.all += 1
            // Times are rounded to nanoseconds.
            if verdict.behind > 0, Double(verdict.age + 2) / 1e6 >= plan.lookAfter ?? 0 { looks.missed += 1 }
        } else if verdict.behind > 0 {
            missedByWorkload += 1
        }
        if let after = verdict.afterWrite { curve.record(after: Double(after) / 1e6, isFresh: verdict.behind == 0) }
    }

    /// O(requests × N × log(messages under way)).
    public mutating func run(part: Int) {
        var play = LoadedPlay(plan, seed: seed &+ UInt64(part) &* 0x9e37_79b9_7f4a_7c15)
        play.run(into: &self)
    }

    public mutating func add(_ other: LoadedTrials) {
        reads.add(other.reads)
        writes.add(other.writes)
        curve.add(other.curve)
        missedByWorkload += other.missedByWorkload
        looks = (looks.all + other.looks.all, looks.missed + other.looks.missed)
    }
}

// The WARS model under load.
//
// Messages of one TCP connection do not overtake each other: one that is long on its way holds up all behind it, the write, its
// acknowledgement and the reads that are to find it. How often, and which of them together, depends on everything else that the
// cluster does; trials that draw each message by itself (QuorumTrials) know nothing of it. So here the requests of a run are played
// in virtual time: each message draws how long it takes, and arrives no sooner than the one before it on its connection.
//
// As in the cluster a coordinator is an owner, which has a write at once and answers a read first; a read asks all owners, and
// repairs what it finds stale. Nothing fails; there are no hints and no anti-entropy.
//
// Ordered commands run at their group's first owner, one batch at a time. A batch waits for a majority, and for its fsyncs if it writes.

import CoterieLatency
import CoteriePrimitives

/// Requests of one load on one cluster, for one R and W.
public struct LoadedTrials: PartedTrials {
    /// Until connections are as busy as they will be, in milliseconds: what is asked before does not count.
    static let warming = 500.0

    public let cluster: ModelledCluster
    public let source: any RequestSource
    public let r: Int
    public let w: Int
    /// Whether every request is an ordered command. Then `r` and `w` play no part.
    public let isOrdered: Bool
    public let seed: UInt64
    /// So many requests of the source make a part.
    public let requestsOfPart: Int
    public private(set) var reads = LatencyCounts()
    public private(set) var writes = LatencyCounts()
    /// How soon writes are seen by reads that came first.
    public private(set) var curve = FreshnessCurve()

    /// The cluster must make sense, and `r` and `w` be 1 to its owners of a key.
    public init(
        _ cluster: ModelledCluster, _ source: any RequestSource, r: Int, w: Int, isOrdered: Bool = false, seed: UInt64,
        requestsOfPart: Int = 10_000
    ) {
        if let problem = cluster.problem { preconditionFailure("this is no cluster: \(problem)") }
        let n = cluster.owners[0].count
        precondition((1 ... n).contains(r) && (1 ... n).contains(w), "n=\(n) r=\(r) w=\(w)")
        (self.cluster, self.source, self.r, self.w, self.seed) = (cluster, source, r, w, seed)
        (self.isOrdered, self.requestsOfPart) = (isOrdered, requestsOfPart)
    }

    mutating func note(_ latency: Double, isRead: Bool) {
        if isRead { reads.record(latency) } else { writes.record(latency) }
    }

    mutating func note(_ verdict: StalenessLedger.Verdict) {
        guard let after = verdict.afterWrite else { return }
        curve.record(after: Double(after) / 1e6, isFresh: verdict.behind == 0)
    }

    /// O(requests × N × log(messages under way)).
    public mutating func run(part: Int) {
        var play = LoadedPlay(self, seed: seed &+ UInt64(part) &* 0x9e37_79b9_7f4a_7c15)
        play.run(into: &self)
    }

    public mutating func add(_ other: LoadedTrials) {
        reads.add(other.reads)
        writes.add(other.writes)
        curve.add(other.curve)
    }
}

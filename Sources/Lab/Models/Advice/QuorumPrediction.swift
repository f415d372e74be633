// What the model says of one N, R and W, as far as advice needs it.

import CoterieLatency
import CoterieRing

/// One N, R and W.
public struct Quorums: Hashable, Sendable {
    public let n: Int
    /// A count, or `localQuorum`.
    public let r: Quorum
    public let w: Quorum

    public init(n: Int, r: Quorum, w: Quorum) {
        func counted(_ quorum: Quorum) -> Quorum { quorum == .localQuorum ? quorum : .count(quorum.resolved(n: n)) }
        (self.n, self.r, self.w) = (n, counted(r), counted(w))
    }

    /// Every R and W, and with several zones `local_quorum` for both.
    public static func all(n: Int, on layout: Layout) -> [Quorums] {
        (1 ... n).flatMap { r in (1 ... n).map { Quorums(n: n, r: .count(r), w: .count($0)) } }
            + (layout.spansZones ? [Quorums(n: n, r: .localQuorum, w: .localQuorum)] : [])
    }

    public var isLocal: Bool { r == .localQuorum || w == .localQuorum }
}

/// The predicted latencies and staleness of some quorums while all owners are up.
public struct QuorumPrediction: Sendable {
    public let quorums: Quorums
    /// 99th percentiles, in milliseconds.
    public let read: Estimate
    public let write: Estimate
    /// Of all reads of the workload.
    public let staleOverall: Estimate
    /// Of the reads that begin a fixed time after a write of their key was acknowledged.
    public let staleAfterWrite: Estimate

    /// - Parameters:
    ///   - load: the play that `lab run` compares its measurement with.
    ///   - looking: the same with `lookAfter`.
    public init(load: LoadedTrials, looking: LoadedTrials) {
        quorums = Quorums(n: load.plan.cluster.replicas, r: load.plan.r, w: load.plan.w)
        (read, write) = (load.reads.quantileEstimate(0.99), load.writes.quantileEstimate(0.99))
        (staleOverall, staleAfterWrite) = (load.stale, looking.staleAfterWrite)
    }
}

// One choice of N, R, W and of what counts, with what it costs and gives under given latencies on a given layout.

import CoterieLatency
import CoterieRing

/// A way to ask for quorums.
public struct QuorumChoice: Sendable {
    public let quorums: Quorums
    /// Whether fallbacks count.
    public let sloppy: Bool
    /// 99th percentiles, in milliseconds.
    public let read: Estimate
    public let write: Estimate
    /// The share of reads that miss a write acknowledged `within` milliseconds before, while all owners are up.
    public let stale: Estimate
    public let within: Double
    /// The share of all the workload's reads that miss an acknowledged write, while all owners are up.
    public let staleOverall: Estimate
    /// The expected shares of keys that can be read, and written, at any time.
    public let readable: Double
    public let writable: Double
    /// Whether every read quorum meets every write quorum.
    public let isStrict: Bool
    /// The fewest owners that a read and a write wait for. Only a local quorum differs from key to key.
    public let least: (r: Int, w: Int)
    /// Whether the loss of any one node fails no request and loses no acknowledged write.
    public let outlivesNode: Bool
    /// What the wish asked for and this does not keep, in words; empty where it keeps everything.
    public private(set) var misses: [String] = []

    /// Whether no read misses an acknowledged write, whatever fails.
    public var isNeverStale: Bool { isStrict && !sloppy }

    /// Measures a choice against a wish.
    /// - Parameter sloppy: nil chooses. Where quorums meet, only owners count unless survival needs fallbacks: a sloppy quorum
    ///   would take the meeting away.
    init(_ prediction: QuorumPrediction, sloppy: Bool? = nil, on layout: Layout, for wish: QuorumWish) {
        let quorums = prediction.quorums
        let reads = QuorumReach(quorums.r, n: quorums.n, on: layout, clientZone: wish.clientZone)
        let writes = QuorumReach(quorums.w, n: quorums.n, on: layout, clientZone: wish.clientZone)
        let meetInOneZone = quorums.r == .localQuorum && quorums.w == .localQuorum && wish.clientZone != nil
        let isStrict = reads.least + writes.least > quorums.n || meetInOneZone
        let sloppy = sloppy ?? (!isStrict || !writes.survives(wish.survive, sloppy: false))
        (self.quorums, self.isStrict, self.sloppy) = (quorums, isStrict, sloppy)
        (read, write, within) = (prediction.read, prediction.write, wish.within)
        // Quorums that meet miss nothing by construction, so no interval is left.
        let none = Estimate(0, low: 0, high: 0)
        (stale, staleOverall) = isStrict ? (none, none) : (prediction.staleAfterWrite, prediction.staleOverall)
        least = (reads.least, writes.least)
        // A fallback that keeps nothing of a key does not help a read.
        readable = reads.availability(sloppy: false, under: wish.outages)
        writable = writes.availability(sloppy: sloppy, under: wish.outages)
        outlivesNode =
            writes.least > 1 && reads.survives(.node, sloppy: false) && writes.survives(.node, sloppy: sloppy)
        misses = missedLimits(of: wish)
        for (reach, sloppy, verb) in [(reads, false, "read"), (writes, sloppy, "written")]
        where !reach.survives(wish.survive, sloppy: sloppy) {
            misses.append("some keys cannot be \(verb) after the loss of \(wish.survive.words)")
        }
    }

    private func missedLimits(of wish: QuorumWish) -> [String] {
        var misses: [String] = []
        for (kind, time, limit) in [("reads", read, wish.read), ("writes", write, wish.write)] {
            guard let limit, time.value > limit else { continue }
            misses.append("99 % of \(kind) take up to \(Figures.milliseconds(time.value)) ms")
        }
        if let limit = wish.stale, limit == 0 ? !isNeverStale : stale.value > limit {
            misses.append(stale.value > 0 ? staleness : "quorums do not always meet")
        }
        return misses
    }
}

extension QuorumChoice {
    /// Which reads `stale` counts.
    public static func countedReads(within: Double) -> String {
        "reads that begin \(within == 0 ? "right" : Figures.time(within)) after a write of their key is acknowledged"
    }

    private var staleness: String { "\(Figures.share(stale)) of the \(Self.countedReads(within: within)) miss it" }

    /// What one gets, in plain words.
    public var gives: String {
        let read = quorums.r == .localQuorum ? "a read in the writer's zone" : "a read"
        if isNeverStale { return "\(read) that begins after a write was acknowledged sees it, or what replaced it" }
        if isStrict { return "while its owners are reachable, \(read) sees every write acknowledged before" }
        if quorums.r == .localQuorum, quorums.w == .localQuorum {
            return
                "while its owners are reachable, \(read) sees every write acknowledged before; over all zones, \(staleness)"
        }
        return staleness
    }

    /// What one does not get, in plain words.
    public var doesNotGive: [String] {
        var limits: [String] = []
        if !isStrict {
            limits.append("no promise: a read may return an older value, or \"not found\", after an acknowledged write")
        } else if sloppy {
            limits.append(
                "sloppy is not strong: while owners are away fallbacks count, and a read may miss what they keep")
        } else {
            limits.append("not linearizable: two concurrent writes are both kept, and an unknown outcome may show late")
        }
        if least.w == 1, quorums.n > 1 {
            limits.append(
                "an acknowledged write may be on one disk at first: if that dies before it is copied, it is lost")
        }
        if quorums.w == .localQuorum {
            limits.append(
                "an acknowledged write is in one zone at first: if that is lost before it is copied, so is the write")
        }
        return limits
    }

    /// On how many machines an acknowledged write lies at least: every member acknowledges once, as an owner or as a fallback.
    public var nodeConfirms: Int { least.w }

    /// The request's parameters.
    public var parameters: String {
        "n=\(quorums.n) r=\(quorums.r) w=\(quorums.w) node_confirms=\(nodeConfirms) sloppy=\(sloppy)"
    }

    /// Whether both ask for the same.
    public func isSame(as other: QuorumChoice) -> Bool { quorums == other.quorums && sloppy == other.sloppy }
}

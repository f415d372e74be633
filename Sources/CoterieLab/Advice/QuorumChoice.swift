// One choice of N, R, W and of what counts, with what it costs and gives under given latencies on a given layout.

import CoterieLatency
import CoterieRing

/// A way to ask for quorums.
public struct QuorumChoice: Sendable {
    public let n: Int
    public let r: Int
    public let w: Int
    /// Whether fallbacks count.
    public let sloppy: Bool
    /// 99th percentiles, in milliseconds.
    public let read: Estimate
    public let write: Estimate
    /// The share of reads that miss a write acknowledged `within` milliseconds before, while all owners are up.
    public let stale: Estimate
    public let within: Double
    /// The expected shares of keys that can be read, and written, at any time.
    public let readable: Double
    public let writable: Double
    /// What the wish asked for and this does not keep, in words; empty where it keeps everything.
    public let misses: [String]

    /// Whether every read quorum meets every write quorum.
    public var isStrict: Bool { r + w > n }

    /// Measures a choice against a wish. Where quorums meet, only owners count unless survival needs fallbacks: a sloppy
    /// quorum would take the meeting away.
    init(_ trials: QuorumTrials, r: Int, w: Int, on layout: Layout, for wish: QuorumWish) {
        n = trials.n
        self.r = r
        self.w = w
        within = wish.within
        let survival = Survival(of: layout, n: n, after: wish.survive)
        sloppy = r + w <= n || !survival.writes(w: w, sloppy: false)
        read = trials.readLatencies(r: r).quantileEstimate(0.99)
        write = trials.writeLatencies(w: w).quantileEstimate(0.99)
        let availability = Availability(of: layout, n: n, under: wish.outages)
        (readable, writable) = (availability.reads(r: r), availability.writes(w: w, sloppy: sloppy))
        let delays = trials.freshnessDelays(r: r, w: w)
        stale = .share(delays.count - delays.count(upTo: wish.within), of: delays.count)
        var misses: [String] = []
        if let limit = wish.read, read.value > limit {
            misses.append("99 % of reads take up to \(Figures.milliseconds(read.value)) ms")
        }
        if let limit = wish.write, write.value > limit {
            misses.append("99 % of writes take up to \(Figures.milliseconds(write.value)) ms")
        }
        if let limit = wish.stale, limit == 0 ? r + w <= n || sloppy : stale.value > limit {
            misses.append(
                stale.value > 0
                    ? "\(Figures.percent(stale.value)) % of reads are stale "
                        + (within == 0 ? "at once" : "after \(Figures.time(within))")
                    : "quorums do not always meet")
        }
        if !survival.reads(r: r) { misses.append("some keys cannot be read after the loss of \(wish.survive.words)") }
        if !survival.writes(w: w, sloppy: sloppy) {
            misses.append("some keys cannot be written after the loss of \(wish.survive.words)")
        }
        self.misses = misses
    }
}

extension QuorumChoice {
    /// What one gets, in plain words.
    public var gives: String {
        if isStrict, !sloppy {
            return "a read that begins after a write was acknowledged sees it, or what replaced it"
        }
        if isStrict { return "while its owners are reachable, a read sees every write acknowledged before" }
        let known = Figures.percent(1 - (stale.value == 0 ? stale.high : stale.value))
        // That none was drawn does not say that there is none.
        let fresh =
            known.first == ">" ? "more than 99.99" : stale.value == 0 ? "at least \(known)" : known
        return within == 0
            ? "\(fresh) % of reads see a write that was acknowledged that very moment"
            : "\(fresh) % of reads see a write that was acknowledged \(Figures.time(within)) before"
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
        if w == 1, n > 1 {
            limits.append("an acknowledged write is on one disk at first: if that dies before it is copied, it is lost")
        }
        return limits
    }

    /// On how many machines an acknowledged write lies at least: every member acknowledges once, as an owner or as a fallback.
    public var nodeConfirms: Int { w }

    /// The request's parameters.
    public var parameters: String { "n=\(n) r=\(r) w=\(w) node_confirms=\(nodeConfirms) sloppy=\(sloppy)" }
}

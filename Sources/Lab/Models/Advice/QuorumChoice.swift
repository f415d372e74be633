// One choice of N, R, W and of what counts, with what it costs and gives under given latencies on a given layout.

import CoterieLatency
import CoterieRing

/// A way to ask for quorums.
public struct QuorumChoice: Sendable {
    public private(set) var quorums: Quorums
    /// Whether fallbacks count.
    public let sloppy: Bool
    public let floors: QuorumFloors
    /// Whether every request is an ordered command. Only a present default can be so.
    public private(set) var isOrdered = false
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
    public var isNeverStale: Bool { isStrict && (!sloppy || floors.pr + floors.writtenOwners > quorums.n) }

    /// Measures a present default against a wish.
    /// - Parameter prediction: of what the default's requests wait for.
    init(_ prediction: QuorumPrediction, of defaults: TypeDefaults, on layout: Layout, for wish: QuorumWish) {
        self.init(
            prediction, sloppy: defaults.sloppy && !defaults.isOrdered,
            floors: defaults.isOrdered ? QuorumFloors() : defaults.floors, on: layout, for: wish)
        isOrdered = defaults.isOrdered
        if !isOrdered { quorums = defaults.quorums }
    }

    /// Measures a choice against a wish.
    /// - Parameter sloppy: nil chooses. Where quorums meet, only owners count unless survival needs fallbacks: a sloppy quorum
    ///   would take the meeting away.
    init(
        _ prediction: QuorumPrediction, sloppy: Bool? = nil, floors: QuorumFloors, on layout: Layout,
        for wish: QuorumWish
    ) {
        let quorums = prediction.quorums
        let reads = QuorumReach(quorums.r, n: quorums.n, on: layout, clientZone: wish.clientZone)
        let writes = QuorumReach(quorums.w, n: quorums.n, on: layout, clientZone: wish.clientZone)
        let meetInOneZone = quorums.r == .localQuorum && quorums.w == .localQuorum && wish.clientZone != nil
        let isStrict = reads.least + writes.least > quorums.n || meetInOneZone
        let sloppy = sloppy ?? (!isStrict || !writes.survives(wish.survive, sloppy: false))
        (self.quorums, self.isStrict, self.sloppy, self.floors) = (quorums, isStrict, sloppy, floors)
        (read, write, within) = (prediction.read, prediction.write, wish.within)
        // Quorums that meet miss nothing by construction, so no interval is left.
        let none = Estimate(0, low: 0, high: 0)
        (stale, staleOverall) = isStrict ? (none, none) : (prediction.staleAfterWrite, prediction.staleOverall)
        least = (reads.least, writes.least)
        // A fallback that keeps nothing of a key does not help a read.
        readable = reads.availability(sloppy: false, under: wish.outages)
        var needs = [(reach: writes, sloppy: sloppy)]
        if floors.writtenOwners > 0 {
            needs.append((QuorumReach(.count(floors.writtenOwners), n: quorums.n, on: layout, clientZone: nil), false))
        }
        func isWritable(after loss: ToleratedLoss) -> Bool {
            needs.allSatisfy { $0.reach.survives(loss, sloppy: $0.sloppy) }
        }
        writable = needs.reduce(1) { min($0, $1.reach.availability(sloppy: $1.sloppy, under: wish.outages)) }
        outlivesNode = writes.least > 1 && reads.survives(.node, sloppy: false) && isWritable(after: .node)
        misses = missedLimits(of: wish)
        let survivals = [
            ("read", reads.survives(wish.survive, sloppy: false)), ("written", isWritable(after: wish.survive)),
        ]
        for (verb, survives) in survivals where !survives {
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
        } else if !isNeverStale {
            limits.append(
                "sloppy is not strong: while owners are away fallbacks count, and a read may miss what they keep")
        } else if !isOrdered {
            limits.append(
                "not linearizable: concurrent writes do not see each other, and an unknown outcome may show late")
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

    /// The request's parameters.
    public var parameters: String {
        guard !isOrdered else { return "n=\(quorums.n) ordered=all" }
        return (["n=\(quorums.n) r=\(quorums.r) w=\(quorums.w)"] + floors.words + ["sloppy=\(sloppy)"]).joined(
            separator: " ")
    }

    /// Whether both ask for the same.
    public func isSame(as other: QuorumChoice) -> Bool { parameters == other.parameters }
}

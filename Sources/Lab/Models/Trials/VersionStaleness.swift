// How many versions old a read may be, without a word about time (Bailis et al., VLDB 2012, sections 3.1 and 3.2).

/// k-staleness, in closed form.
public enum VersionStaleness {
    /// The probability that R replicas drawn at random are none of the W that acknowledged a write: C(N − W, R) / C(N, R).
    ///
    /// It is an upper bound of what a cluster shows, because replicas go on receiving a write after its acknowledgement.
    public static func missing(n: Int, r: Int, w: Int) -> Double {
        precondition(r >= 1 && r <= n && w >= 1 && w <= n, "n=\(n) r=\(r) w=\(w)")
        guard r + w <= n else { return 0 }
        return (0 ..< r).reduce(1) { $0 * Double(n - w - $1) / Double(n - $1) }
    }

    /// The probability that a read returns one of the last `k` versions: all k writes would have to be missed.
    public static func within(_ k: Int, n: Int, r: Int, w: Int) -> Double {
        precondition(k >= 1, "k is at least 1, not \(k)")
        let missing = missing(n: n, r: r, w: w)
        return 1 - (0 ..< k).reduce(1) { power, _ in power * missing }
    }
}

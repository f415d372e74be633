// A profile from what running nodes measure of each other.

extension LatencyProfile {
    /// - Parameters:
    ///   - reads: round trips of reads to other owners. Half of one is a way.
    ///   - writes: round trips of writes, with the fsync that an acknowledgement waits for: at least as long as the way there.
    ///   - ownWrites: how long the coordinating owner takes to acknowledge by itself. None of the three is empty.
    public init(live name: String, reads: [Double], writes: [Double], ownWrites: [Double]) {
        self.init(
            name: name, w: .samples(reads.map { $0 / 2 }), a: .samples(writes), r: .constant(0), s: .samples(reads),
            coordinator: .replica(acknowledges: .samples(ownWrites)))
        hasRoundTrips = true
    }
}

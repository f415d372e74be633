// The latency of ordered commands, from the delays of the WARS model.
//
// The holder sends a batch to all owners at once and waits for a majority. A batch that writes takes what a write takes, fsync
// included. A failed condition or an ordered read takes what a read takes. Any other node forwards the command, which adds a round
// trip without an fsync. Not modelled: takeovers, and waiting for the batch before (see `LoadedTrials`).

import CoteriePrimitives

/// Trials of ordered commands with N replicas. Times are in milliseconds.
public struct OrderedTrials: PartedTrials {
    /// The latencies of commands that enter the cluster at one kind of node.
    public struct Route: Sendable {
        public fileprivate(set) var writes = LatencyCounts()
        /// Of failed conditions and ordered reads.
        public fileprivate(set) var refusals = LatencyCounts()

        fileprivate mutating func add(_ other: Route) {
            writes.add(other.writes)
            refusals.add(other.refusals)
        }
    }

    public let profile: LatencyProfile
    public let n: Int
    public let seed: UInt64
    public private(set) var atHolder = Route()
    public private(set) var forwarded = Route()

    /// The profile must have no `problem`, and `n` be one of `QuorumTrials.replicas`.
    public init(_ profile: LatencyProfile, n: Int, seed: UInt64) {
        precondition(QuorumTrials.replicas.contains(n), "n=\(n) is not in \(QuorumTrials.replicas)")
        (self.profile, self.n, self.seed) = (profile, n, seed)
    }

    /// Runs `QuorumTrials.trialsOfPart` trials.
    public mutating func run(part: Int) {
        let seed = seed &+ UInt64(part) &* 0x9e37_79b9_7f4a_7c15
        var trial = Trial(profile, n: n, seed: seed, asksAll: true)
        var draws = SeededGenerator(seed: ~seed)
        let (there, back) = (LatencySampler(profile.r), LatencySampler(profile.s))
        var distance = 0.0
        if case .beside(let far) = profile.coordinator { distance = far }
        for _ in 0 ..< QuorumTrials.trialsOfPart {
            trial.draw()
            let (write, refusal) = (trial.commits[n / 2], trial.answers[n / 2].latency)
            let hop = (profile.hasRoundTrips ? 0 : there.draw(&draws)) + back.draw(&draws) + 2 * distance
            atHolder.writes.record(write)
            atHolder.refusals.record(refusal)
            forwarded.writes.record(write + hop)
            forwarded.refusals.record(refusal + hop)
        }
    }

    public mutating func add(_ other: OrderedTrials) {
        precondition(other.profile == profile && other.n == n, "these are trials of something else")
        atHolder.add(other.atHolder)
        forwarded.add(other.forwarded)
    }
}

// The WARS model, by Monte Carlo (Bailis et al., "Probabilistically Bounded Staleness", VLDB 2012, section 5.1).
//
// In a trial each replica i draws how long the write travels to it, W[i], its acknowledgement back, A[i], the read, R[i],
// and its answer, S[i]. The write is committed at c, the W-th smallest W[i] + A[i]. A read that is sent t later is answered
// by the first R replicas by R[i] + S[i], and is fresh where one of them had the write when it was asked:
// c + t + R[i] ≥ W[i]. So each trial has a least t, max(0, min over these of W[i] − R[i] − c), and one pass gives the whole
// curve, for all R and W at once: no grid of times, no run for each quorum.
//
// A read may also be sent to no more replicas than it needs, and to two at least: the near one, and others at random. Then those
// R answer that were asked.
//
// No read repair, no hints, no lost messages: what the replicas do by themselves.

import CoteriePrimitives

/// Trials that are made part by part, each with a generator of its own: who runs which part does not matter.
public protocol PartedTrials: Sendable {
    /// Runs one part and counts it too.
    mutating func run(part: Int)
    /// Takes another's parts of the same over.
    mutating func add(_ other: Self)
}

/// Writes that wait for `w` acknowledgements reach so many replicas at once. The others get them up to `patience` milliseconds
/// later, each delay as likely, and their acknowledgements wait as long.
public struct SparedReplicas: Hashable, Sendable {
    public let w: Int
    public let patience: Double

    public init(w: Int, patience: Double) {
        self.w = w
        self.patience = patience
    }

    /// As nodes do it (`PreferredReplicas`): where a majority is asked for and not all; nil elsewhere.
    public init?(n: Int, w: Int, patience: Double) {
        guard patience > 0, w < n, w * 2 > n else { return nil }
        self.init(w: w, patience: patience)
    }
}

/// Trials of one latency profile with N replicas, counted for every R and W.
public struct QuorumTrials: PartedTrials {
    /// How many replicas can be modelled.
    public static let replicas = 1 ... 32
    /// A run is made of parts of so many trials, each with a generator of its own: which thread runs which part does not
    /// matter.
    public static let trialsOfPart = 10_000

    public let profile: LatencyProfile
    public let n: Int
    public let seed: UInt64
    /// Whether reads are sent to all replicas.
    public let asksAll: Bool
    /// Whom writes leave for later; nil: nobody.
    public let spared: SparedReplicas?
    public private(set) var count = 0
    /// Read latencies, R = 1 first.
    private var reads: [LatencyCounts]
    /// Write latencies, W = 1 first.
    private var writes: [LatencyCounts]
    /// How long after the commit a read is fresh: R and W at (R − 1) · N + W − 1.
    private var delays: [LatencyCounts]

    /// The profile must have no `problem`, and `n` be one of `replicas`.
    public init(
        _ profile: LatencyProfile, n: Int, seed: UInt64, asksAll: Bool = true, spared: SparedReplicas? = nil
    ) {
        precondition(Self.replicas.contains(n), "n=\(n) is not in \(Self.replicas)")
        self.profile = profile
        self.n = n
        self.seed = seed
        self.asksAll = asksAll
        self.spared = spared
        reads = Array(repeating: LatencyCounts(), count: n)
        writes = reads
        delays = Array(repeating: LatencyCounts(), count: n * n)
    }

    /// Runs one part of the run and counts it too. O(trials × (N² + draws)).
    public mutating func run(part: Int) {
        // Neighbouring seeds of xoshiro's mixer are as good as distant ones.
        var trial = Trial(
            profile, n: n, seed: seed &+ UInt64(part) &* 0x9e37_79b9_7f4a_7c15, asksAll: asksAll, spared: spared)
        for _ in 0 ..< Self.trialsOfPart {
            trial.draw()
            note(trial)
        }
        count += Self.trialsOfPart
    }

    /// Takes another's trials of the same profile over.
    public mutating func add(_ other: QuorumTrials) {
        precondition(
            other.profile == profile && other.n == n && other.asksAll == asksAll && other.spared == spared,
            "these are trials of something else")
        count += other.count
        for index in reads.indices {
            reads[index].add(other.reads[index])
            writes[index].add(other.writes[index])
        }
        for index in delays.indices { delays[index].add(other.delays[index]) }
    }

    @inline(__always)
    private mutating func note(_ trial: borrowing Trial) {
        for w in 0 ..< n { writes[w].record(trial.commits[w]) }
        var (latency, lead) = (0.0, Double.infinity)
        for r in 0 ..< n {
            latency = max(latency, trial.answers[r].latency)
            lead = min(lead, trial.answers[r].lead)
            reads[r].record(latency)
            for w in 0 ..< n { delays[r * n + w].record(lead - trial.commits[w]) }
        }
    }

    // MARK: What was found

    /// The latency of reads that wait for `r` answers, in milliseconds.
    public func readLatencies(r: Int) -> LatencyCounts { reads[r - 1] }
    /// The latency of writes that wait for `w` acknowledgements, in milliseconds.
    public func writeLatencies(w: Int) -> LatencyCounts { writes[w - 1] }
    /// How long after a write's acknowledgement a read begins to see it, in milliseconds.
    public func freshnessDelays(r: Int, w: Int) -> LatencyCounts { delays[(r - 1) * n + w - 1] }
}

/// One trial at a time; its room is used again.
struct Trial {
    struct Answer {
        var latency: Double
        /// How much later than the read's begin the write may have begun for this replica to have it: W − R.
        var lead: Double
    }

    private let samplers: (w: LatencySampler, a: LatencySampler, r: LatencySampler, s: LatencySampler)
    private let own: (acknowledges: LatencySampler, answers: LatencySampler)
    private let coordinator: LatencyProfile.Coordinator
    private let hasRoundTrips: Bool
    private let n: Int
    private let asksAll: Bool
    private let spared: SparedReplicas?
    private var draws: SeededGenerator
    /// When the write has 1, 2, … N acknowledgements.
    private(set) var commits: ContiguousArray<Double>
    /// The answers to the read as they come; where not all are asked, the first R are those of whom a read of R asks.
    private(set) var answers: ContiguousArray<Answer>

    init(_ profile: LatencyProfile, n: Int, seed: UInt64, asksAll: Bool, spared: SparedReplicas? = nil) {
        samplers = (
            LatencySampler(profile.w), LatencySampler(profile.a), LatencySampler(profile.r), LatencySampler(profile.s)
        )
        coordinator = profile.coordinator
        hasRoundTrips = profile.hasRoundTrips
        if case .replica(let acknowledges, let answers) = coordinator {
            own = (LatencySampler(acknowledges), LatencySampler(answers))
        } else {
            own = (LatencySampler(.constant(0)), LatencySampler(.constant(0)))
        }
        self.n = n
        self.asksAll = asksAll
        self.spared = spared
        draws = SeededGenerator(seed: seed)
        commits = ContiguousArray(repeating: 0, count: n)
        answers = ContiguousArray(repeating: Answer(latency: 0, lead: 0), count: n)
    }

    @inline(__always)
    mutating func draw() {
        // Which replica is near the write's coordinator, and which near the read's; -1: none.
        var (writer, reader) = (-1, -1)
        var distance = 0.0
        switch coordinator {
        case .outside: break
        case .beside(let far):
            distance = far
            (writer, reader) = (draws.below(n), draws.below(n))
        case .replica: (writer, reader) = (draws.below(n), draws.below(n))
        }
        // All are alike but for the near ones: whoever is asked may come first.
        if !asksAll, reader >= 0 { (writer, reader) = ((writer + n - reader) % n, 0) }
        for i in 0 ..< n {
            var (w, a, r, s) = (
                samplers.w.draw(&draws), samplers.a.draw(&draws), samplers.r.draw(&draws), samplers.s.draw(&draws)
            )
            if hasRoundTrips { (a, r, s) = (max(0, a - w), s / 2, s / 2) }
            if case .replica = coordinator {
                if i == writer { (w, a) = (0, own.acknowledges.draw(&draws)) }
                if i == reader { (r, s) = (0, own.answers.draw(&draws)) }
            } else {
                if i != writer { (w, a) = (w + distance, a + distance) }
                if i != reader { (r, s) = (r + distance, s + distance) }
            }
            if let spared, (i + n - max(writer, 0)) % n >= spared.w {
                w += spared.patience * draws.positiveUnit()
                a += spared.patience * draws.positiveUnit()
            }
            insert(w + a, Answer(latency: r + s, lead: w - r), at: i)
        }
    }

    /// Keeps both lists in order while they grow.
    @inline(__always)
    private mutating func insert(_ commit: Double, _ answer: Answer, at count: Int) {
        var place = count
        while place > 0, commits[place - 1] > commit {
            commits[place] = commits[place - 1]
            place -= 1
        }
        commits[place] = commit
        place = count
        while place > 0, asksAll || count == 1, answers[place - 1].latency > answer.latency {
            answers[place] = answers[place - 1]
            place -= 1
        }
        answers[place] = answer
    }
}

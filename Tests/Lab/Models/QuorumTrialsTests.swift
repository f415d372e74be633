// The Monte Carlo against closed forms, against the definition taken literally, and against what was printed.

import CoteriePrimitives
import Foundation
import Testing

@testable import CoterieLab
@testable import CoterieLatency

/// So many parts of a run.
func trials(
    _ profile: LatencyProfile, n: Int, parts: Int = 1, seed: UInt64 = 1, asksAll: Bool = true
) -> QuorumTrials {
    var trials = QuorumTrials(profile, n: n, seed: seed, asksAll: asksAll)
    for part in 0 ..< parts { trials.run(part: part) }
    return trials
}

@Suite struct QuorumTrialsTests {
    /// Where only writes take time, and exponentially long, the order of answers says nothing about who has the write.
    private let onlyWrites = LatencyProfile(
        name: "writes", w: .exponential(mean: 10), a: .constant(0), r: .constant(0), s: .constant(0))

    @Test func exponentialWritesAgreeWithTheirClosedForm() {
        let trials = trials(onlyWrites, n: 3, parts: 10)
        for t in [0.0, 5, 20] {
            // The one that answers is not the first to have it in 2 of 3 cases; the others are memoryless.
            let fresh = 1 - 2.0 / 3 * exp(-t / 10)
            let estimate = trials.freshnessDelays(r: 1, w: 1).share(upTo: t)
            #expect(abs(estimate.value - fresh) < 0.006, "t=\(t)")
        }
        // The least of three exponentials is one of a third of their mean; the greatest takes 1/3 + 1/2 + 1 of it.
        #expect(abs(trials.writeLatencies(w: 1).quantile(0.5) / (10.0 / 3 * log(2)) - 1) < 0.02)
        #expect(trials.readLatencies(r: 3).quantile(1) == 0)
    }

    @Test(arguments: [LatencyProfile.lnkdDisk, .wan, onReplicas]) func eachTrialIsWhatTheDefinitionSays(
        _ profile: LatencyProfile
    ) {
        var trial = Trial(profile, n: 5, seed: 11, asksAll: true)
        for _ in 0 ..< 500 {
            trial.draw()
            #expect(trial.commits.elementsEqual(trial.commits.sorted()))
            #expect(trial.answers.map(\.latency) == trial.answers.map(\.latency).sorted())
            for r in 1 ... 5 {
                for w in 1 ... 5 {
                    let commit = trial.commits[w - 1]
                    let least = max(0, (trial.answers[..<r].map(\.lead).min() ?? 0) - commit)
                    for t in [0, least * 0.99, least * 1.01 + 1e-9] {
                        // A replica had the write where it arrived no later than the question.
                        let isFresh = trial.answers[..<r].contains { commit + t >= $0.lead }
                        #expect(isFresh == (t >= least), "r=\(r) w=\(w) t=\(t) least=\(least)")
                    }
                }
            }
        }
    }

    private static let onReplicas = LatencyProfile(
        name: "replicas", w: .exponential(mean: 4), a: .exponential(mean: 1), r: .exponential(mean: 1),
        s: .exponential(mean: 1), coordinator: .replica(acknowledges: .constant(0.5)))

    @Test(arguments: 1 ... 5) func quorumsThatMeetNeverMissAnything(_ n: Int) {
        for profile in LatencyProfile.published + [Self.onReplicas] {
            let trials = trials(profile, n: n)
            for r in 1 ... n {
                for w in 1 ... n where r + w > n {
                    #expect(trials.freshnessDelays(r: r, w: w).zeros == QuorumTrials.trialsOfPart, "r=\(r) w=\(w)")
                }
            }
            if n > 1 { #expect(trials.freshnessDelays(r: 1, w: 1).zeros < QuorumTrials.trialsOfPart) }
        }
    }

    /// A read of two asks the near replica and one other, not the faster of two others.
    @Test func aReadThatAsksNoMoreThanItNeedsWaitsForWhomItAsks() {
        let all = trials(Self.onReplicas, n: 3, parts: 10)
        let trials = trials(Self.onReplicas, n: 3, parts: 10, asksAll: false)
        // The way there and back has a gamma distribution; its median is 1.678 means of a way.
        #expect(abs(trials.readLatencies(r: 2).quantile(0.5) / 1.678 - 1) < 0.02)
        #expect(all.readLatencies(r: 2).quantile(0.5) < 1.3)
        #expect(trials.readLatencies(r: 1).quantile(1) == 0)
        #expect(abs(trials.readLatencies(r: 3).quantile(0.5) / all.readLatencies(r: 3).quantile(0.5) - 1) < 0.02)
        for (r, w) in [(2, 2), (1, 3), (3, 1)] {
            #expect(trials.freshnessDelays(r: r, w: w).zeros == 10 * QuorumTrials.trialsOfPart, "r=\(r) w=\(w)")
        }
        let (stale, staleOfAll) = (trials.freshnessDelays(r: 2, w: 1), all.freshnessDelays(r: 2, w: 1))
        #expect(abs(stale.share(upTo: 0).value - staleOfAll.share(upTo: 0).value) < 0.1)
    }

    /// Messages take next to nothing: a read of one misses what was just acknowledged where it asks the replica that was told later.
    @Test func aReplicaThatIsToldLaterIsStaleForSoLong() {
        let quick = LatencyProfile(
            name: "quick", w: .constant(0.01), a: .constant(0.01), r: .constant(0.01), s: .constant(0.01),
            coordinator: .replica(acknowledges: .constant(0.01)))
        var trials = QuorumTrials(quick, n: 3, seed: 1, spared: SparedReplicas(w: 2, patience: 20))
        for part in 0 ..< 10 { trials.run(part: part) }
        let delays = trials.freshnessDelays(r: 1, w: 2)
        #expect(abs(delays.share(upTo: 0).value - 2 / 3) < 0.01)
        #expect(abs(delays.share(upTo: 10).value - 5 / 6) < 0.01)
        #expect(delays.share(upTo: 20).value == 1)
        #expect(trials.freshnessDelays(r: 2, w: 2).zeros == 10 * QuorumTrials.trialsOfPart)
        #expect(trials.writeLatencies(w: 2).quantile(0.999) < 0.03)
    }

    @Test func aCoordinatorThatIsAReplicaAnswersByItself() {
        let trials = trials(Self.onReplicas, n: 3)
        #expect(trials.readLatencies(r: 1).quantile(1) == 0)
        #expect(abs(trials.writeLatencies(w: 1).quantile(0.9) - 0.5) < 0.001)
        // With W = 1 the write is committed after 0.5 ms, unless another was quicker; the reader is the writer in a third.
        let fresh = trials.freshnessDelays(r: 1, w: 1).share(upTo: 0).value
        #expect(fresh > 0.35 && fresh < 0.5, "\(fresh)")
    }

    @Test func itDoesNotMatterWhoRunsWhichPart() {
        let whole = trials(.ymmr, n: 3, parts: 3)
        var sum = QuorumTrials(.ymmr, n: 3, seed: 1)
        for part in [2, 0, 1] {
            var other = QuorumTrials(.ymmr, n: 3, seed: 1)
            other.run(part: part)
            sum.add(other)
        }
        #expect(sum.count == whole.count)
        for r in 1 ... 3 {
            #expect(sum.readLatencies(r: r) == whole.readLatencies(r: r))
            for w in 1 ... 3 { #expect(sum.freshnessDelays(r: r, w: w) == whole.freshnessDelays(r: r, w: w)) }
        }
    }

    /// A debug build has few trials: what was printed lies within the interval, widened by what the paper rounded. `coterie
    /// lab paper pbs` compares with a million.
    @Test(arguments: LatencyProfile.published) func whatWasPrintedIsFound(_ profile: LatencyProfile) {
        let trials = trials(profile, n: 3, parts: 10)
        func agrees(_ estimate: Estimate, _ printed: Double) -> Bool {
            estimate.low * 0.97 <= printed && printed <= estimate.high * 1.03
        }
        for row in PublishedStaleness.all where row.profile == profile {
            #expect(agrees(trials.readLatencies(r: row.r).quantileEstimate(0.999), row.read), "\(row)")
            #expect(agrees(trials.writeLatencies(w: row.w).quantileEstimate(0.999), row.write), "\(row)")
        }
        let printed = PublishedStaleness.freshAtOnce.first { $0.profile == profile }?.share ?? 0
        #expect(abs(trials.freshnessDelays(r: 1, w: 1).share(upTo: 0).value - printed) < 0.01)
    }
}

@Suite struct VersionStalenessTests {
    @Test func theClosedFormIsThatOfDrawingReplicas() {
        for n in 1 ... 6 {
            for r in 1 ... n {
                for w in 1 ... n {
                    // Every set of r of n replicas, as bits; the first w have the write.
                    let sets = (0 ..< 1 << n).filter { $0.nonzeroBitCount == r }
                    let missing = sets.count { $0 & ((1 << w) - 1) == 0 }
                    let share = Double(missing) / Double(sets.count)
                    #expect(abs(VersionStaleness.missing(n: n, r: r, w: w) - share) < 1e-12, "n=\(n) r=\(r) w=\(w)")
                    #expect(abs(VersionStaleness.within(3, n: n, r: r, w: w) - (1 - pow(share, 3))) < 1e-12)
                }
            }
        }
    }
}

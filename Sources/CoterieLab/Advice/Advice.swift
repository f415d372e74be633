// Which quorums keep a wish, and if none does, which come near and what they lack.

import CoterieLatency
import CoterieRing

/// The answer to a wish.
public struct Advice: Sendable {
    /// Those that keep everything, the quickest first.
    public let feasible: [QuorumChoice]
    /// The others, those that miss least first.
    public let others: [QuorumChoice]

    /// - Parameters:
    ///   - trials: of the same latencies, one for each N to be considered, and others for those W that spare replicas.
    ///   - layout: of at least as many replicas as the greatest N.
    public init(_ trials: [QuorumTrials], on layout: Layout, for wish: QuorumWish) {
        var choices: [QuorumChoice] = []
        for whole in trials where whole.spared == nil {
            for r in 1 ... whole.n {
                for w in 1 ... whole.n {
                    let own = trials.first { $0.n == whole.n && $0.spared?.w == w } ?? whole
                    choices.append(QuorumChoice(own, r: r, w: w, on: layout, for: wish))
                }
            }
        }
        feasible = choices.filter(\.misses.isEmpty).sorted { Self.order($0) < Self.order($1) }
        others = choices.filter { !$0.misses.isEmpty }
            .sorted { ($0.misses.count, Self.order($0)) < ($1.misses.count, Self.order($1)) }
    }

    /// The sum of both latencies; among equals fewer replicas.
    private static func order(_ choice: QuorumChoice) -> Double {
        choice.read.value + choice.write.value + Double(choice.n) * 1e-6
    }
}

// Which quorums keep a wish, which one of them to take, and if none does, which come near and what they lack.

import CoterieLatency
import CoterieRing

/// The answer to a wish.
public struct Advice: Sendable {
    /// Those that keep everything, the quickest first.
    public let feasible: [QuorumChoice]
    /// The others, those that miss least first.
    public let others: [QuorumChoice]
    /// What requests get now if they ask for nothing.
    public let current: QuorumChoice
    /// Nil if nothing keeps the wish, or only what may read stale while the wish allows no staleness.
    public let recommendation: QuorumChoice?
    /// Why that is recommended, or why nothing is.
    public let reason: String

    /// - Parameters:
    ///   - predictions: of the same latencies and load.
    ///   - current: the present default, and the prediction of what its requests wait for.
    ///   - layout: of at least as many replicas as the greatest N.
    public init(
        _ predictions: [QuorumPrediction], current: (prediction: QuorumPrediction, defaults: TypeDefaults),
        on layout: Layout,
        for wish: QuorumWish
    ) {
        let choices = predictions.compactMap { prediction -> QuorumChoice? in
            // Another N takes a new bucket type, which has no floors. A quorum below a floor gains nothing.
            let floors = prediction.quorums.n == current.defaults.quorums.n ? current.defaults.floors : QuorumFloors()
            guard floors.raising(prediction.quorums) == prediction.quorums else { return nil }
            return QuorumChoice(prediction, floors: floors, on: layout, for: wish)
        }
        feasible = choices.filter(\.misses.isEmpty).sorted { Self.order($0) < Self.order($1) }
        others = choices.filter { !$0.misses.isEmpty }
            .sorted { ($0.misses.count, Self.order($0)) < ($1.misses.count, Self.order($1)) }
        let present = QuorumChoice(current.prediction, of: current.defaults, on: layout, for: wish)
        self.current = present
        // The present default stands first, so that an equally good choice does not replace it.
        let keepsPresent = present.misses.isEmpty && choices.contains { $0.quorums.n == present.quorums.n }
        guard !(keepsPresent && present.isOrdered) else {
            (recommendation, reason) = (
                present, "ordered commands meet your limits, and no quorum gives their guarantees"
            )
            return
        }
        let allowed = ((keepsPresent ? [present] : []) + feasible).filter { wish.stale != nil || $0.isNeverStale }
        let sturdy = allowed.filter(\.outlivesNode)
        recommendation = (sturdy.isEmpty ? allowed : sturdy).min { Self.order($0) < Self.order($1) }
        reason = Self.reason(for: recommendation, wish, hasFeasible: !feasible.isEmpty)
    }

    /// The sum of both latencies; among equals fewer replicas.
    private static func order(_ choice: QuorumChoice) -> Double {
        choice.read.value + choice.write.value + Double(choice.quorums.n) * 1e-6
    }

    private static func reason(for choice: QuorumChoice?, _ wish: QuorumWish, hasFeasible: Bool) -> String {
        guard let choice else {
            return hasFeasible
                ? "every setting that meets your limits can read stale; say with --stale how much of that you accept"
                : "no setting meets all your limits"
        }
        var merits = choice.isNeverStale && (wish.stale ?? 0) == 0 ? ["never reads stale"] : []
        if wish.read != nil || wish.write != nil || (wish.stale ?? 0) > 0 || wish.survive != .nothing {
            merits.append("meets your limits")
        }
        if choice.outlivesNode { merits.append("loses neither a request nor a write when one node fails") }
        let last = merits.removeLast()
        return "it is the quickest setting that "
            + (merits.isEmpty ? last : merits.joined(separator: ", ") + " and " + last)
            + (choice.outlivesNode
                ? "" : "; no such setting is sure to keep all requests and writes when one node fails")
    }
}

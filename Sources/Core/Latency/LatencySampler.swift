// A distribution made ready for drawing: the tree is multiplied out into a flat list of alternatives, each a constant and
// some simple terms, so that a draw follows no reference and allocates nothing.

import CoteriePrimitives

/// Draws latencies of one distribution.
public struct LatencySampler: Sendable {
    private enum Term {
        /// From 0 on.
        case uniform(width: Double)
        case exponential(mean: Double)
        case pareto(scale: Double, exponent: Double)
        case samples(first: Int, count: Int)
    }

    private struct Alternative {
        /// Chosen where the draw lies below, and not below those before it; 0 ..< 1.
        var bound: Double
        var constant: Double
        var firstTerm: Int
        var endOfTerms: Int
    }

    private var alternatives: ContiguousArray<Alternative> = []
    private var terms: ContiguousArray<Term> = []
    private var values: ContiguousArray<Double> = []

    /// The distribution must have no `problem`. O(alternatives + samples).
    public init(_ distribution: LatencyDistribution) {
        if let problem = distribution.problem { preconditionFailure("no latency can be drawn: \(problem)") }
        let drafts = draft(distribution)
        let whole = drafts.reduce(0) { $0 + $1.weight }
        var bound = 0.0
        for draft in drafts {
            bound += draft.weight / whole
            let first = terms.count
            terms.append(contentsOf: draft.terms)
            alternatives.append(
                Alternative(bound: bound, constant: draft.constant, firstTerm: first, endOfTerms: terms.count))
        }
    }

    /// The next latency in milliseconds, at least 0.
    @inline(__always)
    package func draw(_ draws: inout SeededGenerator) -> Double {
        var chosen = 0
        let last = alternatives.count - 1
        if last > 0 {
            let choice = draws.positiveUnit()
            while chosen < last, choice > alternatives[chosen].bound { chosen += 1 }
        }
        var latency = alternatives[chosen].constant
        for term in alternatives[chosen].firstTerm ..< alternatives[chosen].endOfTerms {
            switch terms[term] {
            case .uniform(let width): latency += width * draws.positiveUnit()
            case .exponential(let mean): latency -= mean * Elementary.ln(draws.positiveUnit())
            case .pareto(let scale, let exponent):
                latency += scale * Elementary.exp(exponent * Elementary.ln(draws.positiveUnit()))
            case .samples(let first, let count): latency += values[first + draws.below(count)]
            }
        }
        return latency
    }

    /// So many latencies, for looking at a distribution.
    public func draw(_ count: Int, seed: UInt64) -> [Double] {
        var draws = SeededGenerator(seed: seed)
        return (0 ..< count).map { _ in draw(&draws) }
    }

    // MARK: Multiplying out

    private struct Draft {
        var weight = 1.0
        var constant = 0.0
        var terms: [Term] = []
    }

    private mutating func draft(_ distribution: LatencyDistribution) -> [Draft] {
        switch distribution {
        case .constant(let value): return [Draft(constant: value)]
        case .uniform(let from, let to): return [Draft(constant: from, terms: [.uniform(width: to - from)])]
        case .exponential(let mean): return [Draft(terms: [.exponential(mean: mean)])]
        case .pareto(let scale, let shape): return [Draft(terms: [.pareto(scale: scale, exponent: -1 / shape)])]
        case .samples(let samples):
            values.append(contentsOf: samples)
            return [Draft(terms: [.samples(first: values.count - samples.count, count: samples.count)])]
        case .mixture(let parts):
            let whole = parts.reduce(0) { $0 + $1.weight }
            return parts.flatMap { part in
                draft(part.latency).map { draft in
                    var draft = draft
                    draft.weight *= part.weight / whole
                    return draft
                }
            }
        case .sum(let one, let other):
            let (ones, others) = (draft(one), draft(other))
            return ones.flatMap { one in
                others.map { other in
                    Draft(
                        weight: one.weight * other.weight, constant: one.constant + other.constant,
                        terms: one.terms + other.terms)
                }
            }
        }
    }
}

extension SeededGenerator {
    /// More than 0, at most 1: its logarithm is finite.
    @inline(__always)
    package mutating func positiveUnit() -> Double { (Double(next() >> 11) + 1) * 0x1p-53 }
}

// One direction of a chart.

import CoterieLatency

/// From where to where it goes, and what stands beside it.
struct Axis {
    enum Scale {
        case linear, logarithmic
        /// Shares, 0 ..< 1: each nine more is as wide as the one before, so that a tail is seen.
        case nines
    }

    var title: String
    var from: Double
    var to: Double
    var scale = Scale.linear
    var ticks: [(value: Double, text: String)]

    /// 0 to 1 from one end to the other.
    func position(of value: Double) -> Double {
        let value = min(max(value, from), to)
        switch scale {
        case .linear: return (value - from) / (to - from)
        case .logarithmic: return Elementary.ln(value / from) / Elementary.ln(to / from)
        case .nines: return Elementary.ln((1 - from) / (1 - value)) / Elementary.ln((1 - from) / (1 - to))
        }
    }

    /// Times in milliseconds, on a logarithmic scale: from the half, the fifth or the power of ten below the least to the one
    /// above the greatest.
    static func times(_ title: String, _ values: [Double]) -> Axis {
        let known = values.filter { $0 > 0 }
        let (least, greatest) = (known.min() ?? 1, known.max() ?? 10)
        var steps: [Double] = []
        var power = 1e-4
        while power < 1e7 {
            steps += [power, 2 * power, 5 * power]
            power *= 10
        }
        let from = steps.last { $0 <= least } ?? 1e-4
        let to = steps.first { $0 >= greatest && $0 > from } ?? 1e7
        var shown = steps.filter { $0 >= from * 0.99 && $0 <= to * 1.01 }
        // The powers of ten are enough where there are many.
        if shown.count > 7 { shown = shown.filter { step in isPowerOfTen(step) } }
        return Axis(title: title, from: from, to: to, scale: .logarithmic, ticks: shown.map { ($0, Figures.time($0)) })
    }

    private static func isPowerOfTen(_ value: Double) -> Bool {
        var value = value
        while value > 1.5 { value /= 10 }
        while value < 0.75 { value *= 10 }
        return abs(value - 1) < 0.01
    }

    /// Shares from 0, or from a half, to 1.
    static func shares(_ title: String, from: Double = 0) -> Axis {
        let step = from >= 0.5 ? 0.1 : 0.25
        let ticks = stride(from: from, through: 1.0001, by: step).map { ($0, Figures.decimal($0 * 100, 0) + " %") }
        return Axis(title: title, from: from, to: 1, ticks: ticks)
    }

    /// Shares of requests up to 99.9 %.
    static func percentiles(_ title: String) -> Axis {
        let ticks = [(0.0, "0"), (0.5, "50 %"), (0.9, "90 %"), (0.99, "99 %"), (0.999, "99.9 %")]
        return Axis(title: title, from: 0, to: 0.999, scale: .nines, ticks: ticks)
    }
}

// What clients do in a measurement, and when: the same for the cluster and for its model.

import CoterieLab
import CoteriePrimitives
import Foundation

/// The load of a plan.
struct LabLoad: RequestSource {
    private let mix: RequestMix
    private let rate: Double
    private let keys: Int
    private let zipfian: Zipfian

    init(_ plan: LabPlan) {
        (mix, rate, keys) = (plan.workload, plan.rate, plan.keys)
        zipfian = Zipfian(n: plan.keys, theta: LabPlan.theta)
    }

    /// Exponential gaps are what makes arrivals independent of each other.
    func wait(_ draws: inout SeededGenerator) -> Double { -log(1 - draws.unit()) / rate * 1_000 }

    func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation { mix.operation(for: draws.unit()) }

    func key(among count: Int, _ draws: inout SeededGenerator) -> Int {
        switch mix.popularity {
        case .uniform: draws.below(keys)
        // The hot ranks are spread over the whole space, one to one.
        case .zipfian: zipfian.rank(draws.unit()) &* 2_654_435_761 % keys
        case .latest: count - 1 - zipfian.rank(draws.unit())
        }
    }

    /// Up to a tenth of a second, short times as likely as long ones: clients seldom read so soon what another has written, and it is
    /// then that reads are stale. Every third time twice: the second read shows what the first has repaired.
    func looks(_ draws: inout SeededGenerator) -> [Double] {
        (0 ..< (draws.below(3) == 0 ? 2 : 1)).map { _ in exp(draws.unit() * log(1_000)) / 10 }
    }
}

// What clients do in a measurement, and when: the same for the cluster and for its model.

import CoterieLab
import CoterieLoad
import CoteriePrimitives
import Foundation

/// The load of a plan.
struct LabLoad: RequestSource {
    private let mix: RequestMix
    private let rate: Double
    private let chooser: KeyChooser

    init(_ plan: LabPlan) {
        (mix, rate) = (plan.workload, plan.rate)
        chooser = KeyChooser(mix.popularity, keys: plan.keys)
    }

    func wait(_ draws: inout SeededGenerator) -> Double { Load.Arrival.gap(at: rate, &draws) * 1_000 }

    func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation { mix.operation(for: draws.unit()) }

    func key(among count: Int, _ draws: inout SeededGenerator) -> Int { chooser.draw(among: count, &draws) }

    /// Up to a tenth of a second, short times as likely as long ones: clients seldom read so soon what another has written, and it is
    /// then that reads are stale. Every third time twice: the second read shows what the first has repaired.
    func looks(_ draws: inout SeededGenerator) -> [Double] {
        (0 ..< (draws.below(3) == 0 ? 2 : 1)).map { _ in exp(draws.unit() * log(1_000)) / 10 }
    }
}

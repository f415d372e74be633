// Plays the model for every setting that `lab advise` considers.

import CoterieLab
import CoterieRing

/// The predictions behind advice.
struct AdviceModel: Sendable {
    /// The cluster that is advised on.
    struct Site: Sendable {
        /// Whose latencies these are, and what else there is to say of them.
        let latency: String
        let remark: String
        let layout: Layout
        let times: ClusterTimes
        /// In milliseconds.
        let zoneDelay: Double

        var zones: Int { Set(layout.members.map(\.zone)).count }
    }

    let site: Site
    let plan: LabPlan
    let wish: QuorumWish
    let trials: TrialOptions

    func advice(for counts: ClosedRange<Int>, current defaults: TypeDefaults) async throws -> Advice {
        var predictions: [QuorumPrediction] = []
        for quorums in counts.flatMap({ Quorums.all(n: $0, on: site.layout) }) {
            predictions.append(try await predict(quorums))
        }
        let known = defaults.isOrdered ? nil : predictions.first { $0.quorums == defaults.awaited }
        let current = if let known { known } else { try await predict(defaults.awaited, isOrdered: defaults.isOrdered) }
        return Advice(predictions, current: (current, defaults), on: site.layout, for: wish)
    }

    func ordered(for counts: ClosedRange<Int>) async throws -> [OrderedChoice] {
        var choices: [OrderedChoice] = []
        for n in counts {
            var (atHolder, forwarded) = (play(n: n), play(n: n))
            (atHolder.ordered, forwarded.ordered) = (.atHolder, .atAnotherNode)
            let forecast = try await OrderedForecast(atHolder: trials.run(atHolder), forwarded: trials.run(forwarded))
            choices.append(OrderedChoice(forecast, on: site.layout, for: wish))
        }
        return choices
    }

    private func play(n: Int) -> LoadedTrials.Plan {
        var cluster = ModelledCluster(
            site.layout, n: n, groups: Array(repeating: 0, count: plan.keys), times: site.times)
        (cluster.shufflesKeys, cluster.clientZone) = (true, wish.clientZone)
        var play = LoadedTrials.Plan(cluster, LabLoad(plan))
        // Each part places the keys anew.
        play.requestsOfPart = 2_500
        return play
    }

    private func predict(_ quorums: Quorums, isOrdered: Bool = false) async throws -> QuorumPrediction {
        var play = play(n: quorums.n)
        (play.r, play.w) = (quorums.r, quorums.w)
        if isOrdered { play.ordered = .atHolder }
        let load = try await trials.run(play)
        // Quorums that meet leave nothing to look for.
        if !quorums.isLocal, quorums.r.resolved(n: quorums.n) + quorums.w.resolved(n: quorums.n) > quorums.n {
            return QuorumPrediction(load: load, looking: load)
        }
        play.lookAfter = wish.within
        return QuorumPrediction(load: load, looking: try await trials.run(play))
    }
}

// The model of ordered commands against closed forms.

import CoterieLab
import CoterieLatency
import CoterieRing
import Testing

@Suite struct OrderedTrialsTests {
    private func ordered(_ profile: LatencyProfile, n: Int = 3) -> OrderedTrials {
        var trials = OrderedTrials(profile, n: n, seed: 1)
        trials.run(part: 0)
        return trials
    }

    @Test func aWriteWaitsForTheMedianOwner() {
        let profile = LatencyProfile(
            name: "uniform", w: .uniform(from: 10, to: 20), a: .constant(0), r: .constant(1), s: .constant(2))
        let forecast = OrderedForecast(ordered(profile, n: 5))
        let medians = [forecast.atHolder, forecast.forwarded].flatMap { [$0.write.p50, $0.refusal.p50] }
        #expect(zip(medians, [15.0, 3, 18, 6]).allSatisfy { abs($0 / $1 - 1) < 0.02 }, "\(medians)")
    }

    @Test func aDistantNodePaysTheDistanceTwiceMore() {
        let forecast = OrderedForecast(ordered(.wan))
        #expect((150 ... 155).contains(forecast.atHolder.refusal.p50))
        #expect((300 ... 310).contains(forecast.forwarded.refusal.p50))
    }

    @Test func onlyAMajorityOfOwnersCounts() throws {
        let layout = try Layout.ofEqualNodes(6, zones: 3, replicas: 3)
        func choice(_ loss: ToleratedLoss) -> OrderedChoice {
            OrderedChoice(
                OrderedForecast(ordered(.lnkdSSD)), on: layout,
                for: QuorumWish(survive: loss, outages: Outages(member: 0.1)))
        }
        // 0.9³ + 3 × 0.9² × 0.1
        #expect(abs(choice(.zone).available - 0.972) < 1e-9)
        #expect(choice(.zone).misses.isEmpty)
        #expect(choice(.twoNodes).misses == ["some keys have no majority after the loss of any two nodes"])
    }
}

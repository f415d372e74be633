// Which settings keep a wish, and which one is recommended.

import CoterieLatency
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieLab

/// A read or a write every 50 ms.
private struct Mixed: RequestSource {
    func wait(_ draws: inout SeededGenerator) -> Double { 50 }
    func operation(_ draws: inout SeededGenerator) -> RequestMix.Operation { draws.chance(1, in: 2) ? .read : .update }
    func key(among count: Int, _ draws: inout SeededGenerator) -> Int { draws.below(count) }
    func looks(_ draws: inout SeededGenerator) -> [Double] { [] }
}

@Suite struct AdviceTests {
    /// For six nodes whose messages take 1 to 9 ms.
    private func advice(
        _ wish: QuorumWish, zones: Int = 3, zoneDelay: Double = 0,
        current: (r: Int, w: Int, sloppy: Bool) = (2, 2, true), floors: QuorumFloors = QuorumFloors()
    ) throws -> Advice {
        let layout = try Layout.ofEqualNodes(6, zones: zones, replicas: 3, partitions: 16)
        var times = ClusterTimes(way: .uniform(from: 1, to: 9), zoneDelay: zoneDelay)
        times.hedgeAfter = 10
        var cluster = ModelledCluster(layout, n: 3, groups: Array(0 ..< 16), times: times)
        cluster.clientZone = wish.clientZone
        let predictions = Quorums.all(n: 3, on: layout).map { quorums in
            var plan = LoadedTrials.Plan(cluster, Mixed(), r: quorums.r, w: quorums.w)
            (plan.lookAfter, plan.requestsOfPart) = (wish.within, 200)
            var trials = LoadedTrials(plan, seed: 1)
            trials.run(part: 0)
            return QuorumPrediction(load: trials, looking: trials)
        }
        let defaults = TypeDefaults(
            quorums: Quorums(n: 3, r: .count(current.r), w: .count(current.w)), sloppy: current.sloppy, floors: floors)
        let present = try #require(predictions.first { $0.quorums == defaults.awaited })
        return Advice(predictions, current: (present, defaults), on: layout, for: wish)
    }

    private func name(_ choice: QuorumChoice?) -> String {
        choice.map { "\($0.quorums.r) \($0.quorums.w) \($0.sloppy ? "sloppy" : "strict")" } ?? "none"
    }

    @Test func whatIsFeasibleKeepsTheWholeWish() throws {
        let advice = try advice(QuorumWish(read: 19, stale: 0.001, within: 50, survive: .zone))
        #expect(advice.feasible.count + advice.others.count == 10)
        for choice in advice.feasible {
            #expect(choice.read.value <= 19 && choice.stale.value <= 0.001 && choice.least.r <= 2)
            // Two owners are left, and four members.
            #expect(choice.least.w <= 2 || choice.sloppy)
        }
        #expect(advice.feasible.map(name).contains("2 2 strict"))
        #expect(advice.others.allSatisfy { !$0.misses.isEmpty })
    }

    @Test func howOftenQuorumsAreFoundStandsBesideEachChoice() throws {
        let advice = try advice(QuorumWish(outages: Outages(member: 0.1)))
        let choice = try #require(advice.feasible.first { name($0) == "2 3 strict" })
        // Two of three owners are up in 97.2 %, all three in 72.9 %.
        #expect(abs(choice.readable - 0.972) < 1e-9 && abs(choice.writable - 0.729) < 1e-9)
    }

    @Test func quorumsThatMeetAreGivenUpOnlyWhereNothingElseSurvives() throws {
        let wish = QuorumWish(stale: 0, survive: .zone)
        #expect(try advice(wish).feasible.map(name) == ["2 2 strict"])
        // With two zones one of them holds two of some key's three owners.
        #expect(try advice(wish, zones: 2).feasible.isEmpty)
        let sloppy = try advice(QuorumWish(survive: .zone), zones: 2).feasible
        #expect(sloppy.allSatisfy { $0.least.r == 1 && $0.sloppy })
        #expect(sloppy.first { $0.least.w == 3 }?.doesNotGive.first?.hasPrefix("sloppy is not strong") == true)
    }

    @Test func withoutLimitsItRecommendsWhatNeverReadsStaleAndOutlivesANode() throws {
        let advice = try advice(QuorumWish())
        #expect(name(advice.recommendation) == "2 2 strict" && name(advice.current) == "2 2 sloppy")
        #expect(name(advice.feasible.first) != "2 2 strict", "quicker settings are there")
        #expect(
            advice.reason
                == "it is the quickest setting that never reads stale and loses neither a request nor a write when one node fails"
        )
    }

    @Test func aLimitMayCostWhatOutlivesANodeButNeverFreshness() throws {
        let quickReads = try advice(QuorumWish(read: 1))
        #expect(
            name(quickReads.recommendation) == "1 3 strict" && quickReads.reason.contains("no such setting is sure"))
        #expect(quickReads.current.misses.count == 1)
        let quickBoth = try advice(QuorumWish(read: 1, write: 1))
        #expect(
            name(quickBoth.recommendation) == "none" && !quickBoth.feasible.isEmpty
                && quickBoth.reason.contains("--stale"))
    }

    @Test func acceptedStalenessBuysSpeed() throws {
        #expect(name(try advice(QuorumWish(stale: 0.5)).recommendation) == "1 2 sloppy")
    }

    @Test func aDefaultThatIsAsGoodIsKept() throws {
        // Its fallbacks count, which those of the same quorums in the table do not.
        let advice = try advice(QuorumWish(stale: 1e-9))
        #expect(name(advice.recommendation) == "2 2 sloppy")
    }

    @Test func floorsHoldForEveryChoice() throws {
        #expect(try advice(QuorumWish()).current.parameters == "n=3 r=2 w=2 sloppy=true")
        let all = try advice(QuorumWish(survive: .node), current: (1, 1, true), floors: QuorumFloors(pw: 3))
        #expect(all.current.parameters == "n=3 r=1 w=1 pw=3 sloppy=true" && all.current.least.w == 3)
        #expect(all.feasible.isEmpty && all.others.count == 3, "no fallback helps a write that needs every owner")
        let owners = try advice(QuorumWish(), floors: QuorumFloors(pr: 2, pw: 2))
        #expect(owners.recommendation?.parameters == "n=3 r=2 w=2 pr=2 pw=2 sloppy=true")
    }

    @Test func aLocalQuorumIsNeverStaleOnlyIfAllClientsShareAZone() throws {
        var wish = QuorumWish(read: 40, write: 40)
        #expect(name(try advice(wish, zones: 2, zoneDelay: 50).recommendation) == "none")
        wish.clientZone = "z1"
        #expect(name(try advice(wish, zones: 2, zoneDelay: 50).recommendation) == "local_quorum local_quorum strict")
    }
}

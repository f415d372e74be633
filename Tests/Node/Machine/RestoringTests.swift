// Many records that are lost at once: one new identity, one report, and all of them back without a client's help.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct RestoringTests {
    private let names = (0 ..< 200).map { "k\($0)" }

    private func clusterWithLoss(without omitted: OmittedRule? = nil) throws -> TestCluster {
        let cluster = try TestCluster(settings: .fastRounds(without: omitted))
        _ = cluster.ask(1, names.map { put($0, "v") { $0.w = .all } })
        cluster.pass(.seconds(5))
        cluster[1].engine.corrupt = Set(names.map { key($0).bytes })
        return cluster
    }

    @Test(arguments: [nil, OmittedRule.oneIdentityPerLoss]) func oneLossCostsOneIdentity(
        without omitted: OmittedRule?
    ) throws {
        let cluster = try clusterWithLoss(without: omitted)
        var context: VersionVector?
        for name in cluster.neighbours(of: "hot", "k", among: names.count) {
            #expect(cluster.call(1, get(name)).values == ["v"])
            context = cluster.call(1, put("hot", "v", context: context)).context
        }
        #expect((context?.count == 1) == (omitted == nil))
        #expect((cluster[1].machine.counters.renewals == 1) == (omitted == nil))
    }

    /// INV 2: the identity that was taken for the loss has minted a dot that only a record of the same loss held.
    @Test func aDotThatOnlyALostRecordHeldStillEndsItsIdentity() throws {
        let cluster = try clusterWithLoss()
        _ = cluster.call(1, get("k0"))
        let delayed = try cluster.loseWriteThatOneNodeHas("first")
        _ = cluster.call(1, get("k") { $0.r = .all })
        #expect(cluster.call(2, put("k", "second")).isStored)
        cluster.settle()
        #expect(cluster.call(1, put("k", "third") { $0.w = .all }).isStored)
        cluster.deliver(delayed, from: 1, to: 2)
        #expect(cluster.held(2, "k")?.values == ["first", "second", "third"])
    }

    @Test(arguments: [nil, OmittedRule.restoringLostRecords]) func afterAFewAreFoundAllComeBack(
        without omitted: OmittedRule?
    ) throws {
        let cluster = try clusterWithLoss(without: omitted)
        for name in names.prefix(4) { _ = cluster.call(1, get(name)) }
        cluster.pass(.seconds(2))
        #expect(cluster[1].engine.corrupt.isEmpty == (omitted == nil))
        guard omitted == nil else { return }
        #expect(names.allSatisfy { cluster.held(1, $0)?.values == ["v"] })
        cluster.pass(.seconds(5))
        #expect(cluster[1].notes.count { if case .recordCorrupt = $0 { true } else { false } } == 1)
        #expect(cluster[1].notes.count { $0 == .lossEnded(records: names.count, stillLost: 0) } == 1)
    }

    @Test func recordsComeBackWhenTheLastOwnerDoes() throws {
        let cluster = try clusterWithLoss()
        cluster.kill(3)
        cluster.restart(1)
        cluster.pass(.seconds(60))
        #expect(cluster[1].machine.lostRecords.count == names.count)
        cluster.restart(3)
        cluster.pass(.seconds(3))
        #expect(cluster[1].machine.lostRecords.isEmpty)
    }
}

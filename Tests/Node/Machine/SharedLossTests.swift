// A lost record is replaced by what the other owners hold. If they have lost records too, that may lack a dot of the present identity.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct SharedLossTests {
    private func lose(_ name: String, at node: Int, in cluster: TestCluster, token: UInt64) {
        cluster[node].engine.corrupt.insert(key(name).bytes)
        cluster.feed(.inspect(ReplyToken(rawValue: token), key(name)), to: MemberNumber(UInt32(node)))
    }

    /// Two owners. While a loss is open at node 1, it mints a value of "k" that both store and advertise, and then loses that record.
    private func loseAdvertisedWrite(without omitted: OmittedRule? = nil) throws -> (TestCluster, lost: Dot) {
        let cluster = try TestCluster(nodes: 2, replicas: 2, settings: .fastRounds(without: omitted))
        try #require(cluster.call(1, put("other", "v") { $0.w = .all }).isStored)
        lose("other", at: 1, in: cluster, token: 9_000)
        let dot = try #require(cluster.call(1, put("k", "lost") { $0.w = .all }).receipt.written)
        cluster.pass(cluster.settings.exchangeInterval)
        lose("k", at: 1, in: cluster, token: 9_001)
        try #require(cluster[1].machine.counters.renewals == 1 && cluster.status(1).identity == dot.replica)
        return (cluster, dot)
    }

    @Test(arguments: [nil, OmittedRule.renewalAfterSharedLoss])
    func aDotThatAllOwnersHaveLostIsNotCovered(without omitted: OmittedRule?) throws {
        let (cluster, lost) = try loseAdvertisedWrite(without: omitted)
        cluster.restart(2, wiped: true)
        cluster.pass(.seconds(5))
        try #require(cluster[2].machine.isServing && cluster.held(2, "k") == nil)
        try #require(cluster.call(2, put("k", "new") { $0.w = .one }).isStored)
        cluster.pass(.seconds(5))
        try #require(cluster.held(1, "k")?.values == ["new"])

        try #require(cluster.call(1, put("k", "again") { $0.w = .all }).isStored)
        let object = try #require(cluster.held(1, "k"))
        #expect(object.values == ["again", "new"])
        #expect(object.context.covers(lost) == (omitted != nil), "the mutant covers a write that it has not seen")
    }

    /// The holder's second identity has minted nothing but an ordered dot. The other owner has not advertised it, or loses it too.
    @Test(arguments: [false, true]) func anOrderedDotThatMayBeLostEndsItsIdentity(isAdvertised: Bool) throws {
        let cluster = try TestCluster(nodes: 2, replicas: 2, settings: .fastRounds())
        let holder = Int(cluster.layout.slots(of: cluster.layout.partition(for: key("k")))[0].rawValue)
        let other = 3 - holder
        try #require(cluster.call(holder, put("other", "v") { $0.w = .all }).isStored)
        lose("other", at: holder, in: cluster, token: 9_000)
        let dot = try #require(cluster.call(holder, put("k", "lost") { $0.ordered = .all }).receipt.written)
        try #require(dot.replica == cluster.status(holder).identity.ordered)
        if isAdvertised { cluster.pass(cluster.settings.exchangeInterval) }
        lose("k", at: holder, in: cluster, token: 9_001)
        if isAdvertised {
            try #require(dot.replica == cluster.status(holder).identity.ordered)
            cluster.restart(other, wiped: true)
            cluster.pass(.seconds(5))
            try #require(cluster.call(other, put("k", "new") { $0.w = .one }).isStored)
            cluster.pass(.seconds(5))
        }
        #expect(dot.replica != cluster.status(holder).identity.ordered)
    }

    @Test func withAnIntactOwnerOneLossCostsOneIdentity() throws {
        let (cluster, lost) = try loseAdvertisedWrite()
        cluster.pass(.seconds(5))
        try #require(cluster[1].machine.lostRecords.isEmpty)
        #expect(cluster.call(1, put("k", "again") { $0.w = .all }).receipt.written?.replica == lost.replica)
        #expect(cluster.held(1, "k")?.values == ["again", "lost"] && cluster[1].machine.counters.renewals == 1)
    }
}

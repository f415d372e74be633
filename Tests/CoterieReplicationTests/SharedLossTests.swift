// A lost record is replaced by what the other owners hold. If they have lost records too, that may lack a dot of the present identity.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieWire
import Testing

@Suite struct SharedLossTests {
    /// Two owners. While a loss is open at node 1, it mints a value of "k" that both store and advertise, and then loses that record.
    private func loseAdvertisedWrite(without omitted: OmittedRules = []) throws -> (TestCluster, lost: Dot) {
        let cluster = try TestCluster(nodes: 2, replicas: 2, settings: .fastRounds(without: omitted))
        func lose(_ name: String, token: UInt64) {
            cluster[1].engine.corrupt.insert(key(name).bytes)
            cluster.feed(.inspect(ReplyToken(rawValue: token), key(name)), to: MemberNumber(1))
        }
        try #require(cluster.call(1, put("other", "v") { $0.w = .all }).isStored)
        lose("other", token: 9_000)
        let dot = try #require(cluster.call(1, put("k", "lost") { $0.w = .all }).receipt.written)
        cluster.pass(cluster.settings.exchangeInterval)
        lose("k", token: 9_001)
        try #require(cluster[1].machine.counters.renewals == 1 && cluster.status(1).identity == dot.replica)
        return (cluster, dot)
    }

    @Test(arguments: [OmittedRules(), .renewalAfterSharedLoss])
    func aDotThatAllOwnersHaveLostIsNotCovered(without omitted: OmittedRules) throws {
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
        #expect(object.context.covers(lost) == !omitted.isEmpty, "the mutant covers a write that it has not seen")
    }

    @Test func withAnIntactOwnerOneLossCostsOneIdentity() throws {
        let (cluster, lost) = try loseAdvertisedWrite()
        cluster.pass(.seconds(5))
        try #require(cluster[1].machine.lostRecords.isEmpty)
        #expect(cluster.call(1, put("k", "again") { $0.w = .all }).receipt.written?.replica == lost.replica)
        #expect(cluster.held(1, "k")?.values == ["again", "lost"] && cluster[1].machine.counters.renewals == 1)
    }
}

// Data directories that are restored from copies older than deletes whose tombstones are gone (INV 13).

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct OldCopyTests {
    private func deleteAndReclaim(_ name: String, in cluster: TestCluster) throws {
        try #require(cluster.call(1, delete(name) { $0.w = .all }).isStored)
        cluster.pass(.seconds(30))
        try #require(cluster.copies(name) == 0)
    }

    /// n1 hears n3 while n2, which has not, still vouches for the deleted value.
    @Test(arguments: 1 ... 8 as ClosedRange<UInt64>) func deletesStandAndLaterWritesSurvive(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed, settings: .fastRounds())
        for name in ["deleted", "rewritten", "kept"] { _ = cluster.call(1, put(name, "old") { $0.w = .all }) }
        cluster.pass(.seconds(5))
        let copies = (1 ... 2).map { cluster[$0].engine.backup() }
        for name in ["deleted", "rewritten"] { try deleteAndReclaim(name, in: cluster) }
        for node in 1 ... 3 { cluster.kill(node) }
        for node in 1 ... 2 { cluster.restart(node, from: copies[node - 1]) }
        cluster.pass(.seconds(2))
        try #require(cluster.call(1, put("rewritten", "new")).isStored)

        cluster[1].diskHangs = true
        cluster.restart(3, reaching: [1])
        cluster.settle()
        cluster[1].diskHangs = false
        cluster.settle()
        cluster.connect(MemberNumber(2), MemberNumber(3))
        cluster.pass(.seconds(30))
        #expect(cluster.copies("deleted") == 0)
        for node in 1 ... 3 {
            #expect(cluster.held(node, "rewritten")?.values == ["new"])
            #expect(cluster.held(node, "kept")?.values == ["old"])
        }
        #expect(!cluster[3].notes.contains(.quarantined))
    }

    /// All owners are old copies, and the only one that has seen the delete restarts in the middle of its rebuild.
    @Test(arguments: [nil, OmittedRule.clocksOfOldCopies]) func anOldCopyRemembersItsDeletes(
        without omitted: OmittedRule?
    ) throws {
        let cluster = try TestCluster(nodes: 5, settings: .fastRounds(without: omitted))
        let owners = cluster.owners("k")
        for name in ["k", "later"] { _ = cluster.call(1, put(name, "v") { $0.w = .all }) }
        cluster.pass(.seconds(5))
        var copies = owners.prefix(2).map { cluster[$0].engine.backup() }
        try deleteAndReclaim("k", in: cluster)
        copies.append(cluster[owners[2]].engine.backup())
        try deleteAndReclaim("later", in: cluster)
        for owner in owners { cluster.kill(owner) }
        cluster.restart(owners[2], from: copies[2])
        cluster.pass(.seconds(2))
        try #require(cluster[owners[2]].machine.service == .rebuilding)
        cluster.restart(owners[2])
        for (owner, copy) in zip(owners.prefix(2), copies) { cluster.restart(owner, from: copy) }
        cluster.pass(.seconds(30))
        #expect(owners.allSatisfy { cluster[$0].machine.isServing })
        #expect(cluster.copies("k") == (omitted == nil ? 0 : 3))
    }

    @Test(arguments: [nil, OmittedRule.hintsOfOldCopies]) func aWriteThatOnlyAnOldCopysHintHoldsSurvives(
        without omitted: OmittedRule?
    ) throws {
        let cluster = try TestCluster(nodes: 5, settings: .fastRounds(without: omitted))
        let (owners, fallback) = (cluster.owners("k"), cluster.stranger(to: "k"))
        _ = cluster.call(1, put("k", "deleted") { $0.w = .all })
        cluster.pass(.seconds(5))
        let copy = cluster[fallback].engine.backup()
        try deleteAndReclaim("k", in: cluster)
        for node in 1 ... 5 { cluster.kill(node) }
        cluster.restart(fallback, from: copy)
        cluster.pass(.seconds(30))
        try #require(cluster.call(fallback, put("k", "new") { $0.w = .one }).isStored)
        for node in 1 ... 5 where node != fallback { cluster.restart(node) }
        cluster.pass(.seconds(30))
        #expect(cluster[fallback].machine.hintsWaiting == 0)
        #expect(cluster.call(owners[0], get("k") { $0.r = .all }).values == (omitted == nil ? ["new"] : []))
    }
}

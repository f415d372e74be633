// Whose store it is: by its record, by what a store of an earlier version holds, and by the id of its cluster.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct StoreOwnerTests {
    /// What member `starter` finds in a copy of `owner`'s store that lacks these metadata records.
    private func finding(
        of starter: UInt32, on owner: Int, in cluster: TestCluster, without names: [String] = []
    ) throws -> String? {
        let engine = cluster[owner].engine.backup()
        try engine.apply(Batch(metadata: names.map { MetadataChange(name: $0, value: ByteBuffer()) }))
        let clocks = ReplicaClocks()
        for record in engine.log { clocks.replay(record) }
        let configuration = NodeMachine.Configuration(
            member: MemberNumber(starter), nonce: 99, layout: cluster.layout, clocks: clocks)
        return NodeMachine(configuration, engine: engine).foreignStoreOwner
    }

    private let everyKnown = (1 ... 5).map { "known/\($0)" }

    @Test func aStoreNamesItsMember() throws {
        let cluster = try TestCluster()
        #expect(try finding(of: 1, on: 2, in: cluster, without: everyKnown) == "n2")
        #expect(try finding(of: 2, on: 2, in: cluster) == nil)
    }

    @Test func anEarlierStoreIsKnownByTheMembersThatItHasMet() throws {
        let cluster = try TestCluster()
        #expect(try finding(of: 1, on: 2, in: cluster, without: ["member"]) == "n2")
        #expect(try finding(of: 2, on: 2, in: cluster, without: ["member"]) == nil)
    }

    @Test func anEarlierStoreIsKnownByTheDotsThatItHasMinted() throws {
        let cluster = try TestCluster()
        for node in 1 ... 2 { try #require(cluster.call(node, put("k", "v") { $0.w = .all }).isStored) }
        #expect(try finding(of: 1, on: 2, in: cluster, without: ["member"] + everyKnown) == "n2")
        #expect(try finding(of: 2, on: 2, in: cluster, without: ["member"] + everyKnown) == nil)
    }

    @Test func anEarlierStoreIsKnownByItsPartitions() throws {
        let cluster = try TestCluster(nodes: 5)
        for i in 0 ..< 100 { try #require(cluster.call(1, put("k\(i)", "v") { $0.w = .all }).isStored) }
        let records = ["member", "store", "start"] + everyKnown
        #expect(try finding(of: 1, on: 2, in: cluster, without: records) == "n2")
        #expect(try finding(of: 2, on: 2, in: cluster, without: records) == nil)
    }

    @Test func allMembersShareOneClusterIDAlsoAfterARestartOrALostDisk() throws {
        let cluster = try TestCluster()
        let id = cluster[1].machine.clusterID
        #expect(id != 0)
        cluster.restart(2, reaching: [])
        #expect(cluster[2].machine.clusterID == id)
        cluster.restart(2)
        cluster.restart(1, wiped: true)
        cluster.pass(.seconds(3))
        #expect((1 ... 3).allSatisfy { cluster[$0].machine.clusterID == id })
    }

    @Test func noClusterIDIsDrawnWhileAMemberThatMayHaveOneIsAway() throws {
        let cluster = try TestCluster()
        let id = cluster[3].machine.clusterID
        for node in 1 ... 3 { cluster.kill(node) }
        for node in 1 ... 2 {
            try cluster[node].engine.apply(Batch(metadata: [MetadataChange(name: "cluster", value: ByteBuffer())]))
            cluster.restart(node)
        }
        cluster.pass(.seconds(3))
        #expect(cluster[1].machine.clusterID == 0)
        cluster.restart(3)
        cluster.settle()
        #expect(cluster[1].machine.clusterID == id)
    }
}

// What members say to each other as a cluster grows.

import CoteriePrimitives
import CoterieSimulation
import CoterieWire
import Testing

@Suite struct GrowthTests {
    private static func bytes(_ traffic: [MessageKind: SentMessages], _ nodes: Int) -> Int {
        (traffic[.gossip]?.bytes ?? 0) / nodes
    }

    /// Each member probes one other at a time, however many there are.
    @Test func gossipOfAMemberDoesNotGrowWithTheCluster() throws {
        let (small, large) = (try GrowthRun(nodes: 4, partitions: 16), try GrowthRun(nodes: 16, partitions: 16))
        let few = Self.bytes(small.rest(for: .seconds(10)), 4)
        let many = Self.bytes(large.rest(for: .seconds(10)), 16)
        #expect(few > 0)
        #expect(many < 2 * few, "\(many) bytes of each of 16, \(few) of each of 4")
    }

    @Test func everyMemberLearnsOfASlotThatMoves() throws {
        let cluster = try GrowthRun(nodes: 6, partitions: 16)
        let change = cluster.change()
        #expect(change.known > .zero && change.known < change.over)
        // All but the proposer are told, and of the new version's end again.
        #expect((change.traffic[.layoutReply]?.messages ?? 0) >= 10)
        #expect((change.traffic[.layoutReply]?.bytes ?? 0) >= 10 * cluster.layoutBytes)
    }
}

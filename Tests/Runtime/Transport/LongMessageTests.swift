// Messages that are longer than a frame, between members over real sockets.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieTransport

struct LongMessageTests {
    @Test func membersExchangeMessagesOfManyFrames() async throws {
        var limits = Limits()
        limits.maxFrameBytes = 70_000
        let nodes = try await testNodes(2, limits: limits)
        for node in nodes { try await node.start() }
        for node in nodes { try await node.wait("a member") { $0.network.reachesMembers } }
        let long = Message.answer(1, size: 8 << 20)
        for (sender, receiver) in [(0, 1), (1, 0)] {
            let number = MemberNumber(UInt32(receiver + 1))
            try #require(try await nodes[sender].run { $0.network.send(long, to: number) })
            try await nodes[receiver].wait("the message") { $0.messages.contains(long) }
        }
        for node in nodes { try await node.stop() }
    }
}

// `WAIT` and `WAITAOF`, against replicas that lack what a test says.

import CoterieCausality
import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

/// One member's replica.
final class FakeReplica: ReplicaInventory {
    struct State {
        var answers = true
        var gaps: [ClosedRange<UInt64>] = []
        var isSynced = true
    }

    let info: NodeInfo
    let layout: Layout
    let state = Mutex(State())

    init(_ member: MemberNumber, at node: ScriptedGateway) {
        info = NodeInfo(
            member: member, name: "", version: "", limits: node.limits, types: node.info.types, isDurable: true)
        layout = node.layout
        node.receiveBroadcasts { broadcast in self.state.withLock { $0.answers } ? self.answer(broadcast) : nil }
    }

    func gaps(upTo last: Dot, in group: Group, durably: Bool) -> [ClosedRange<UInt64>] {
        state.withLock { durably && !$0.isSynced ? [1 ... last.counter] : $0.gaps }
    }

    /// One key of database 2, with a minute to live.
    func expiringKeys(of bucket: ByteBuffer, in group: Group) -> (keys: Int, milliseconds: Double)? {
        bucket == Database.all[2].bucket ? (1, 60_000) : nil
    }
}

@Suite struct WaitTests {
    private let node = ScriptedGateway()

    /// A connection that has made the events 2 and 3, and the owners of their key.
    private func afterTwoWrites() throws -> (Conversation, [FakeReplica]) {
        let client = try Conversation(node)
        node.fake.state.withLock { $0.nextCounter = 2 }
        _ = try client.say("SET k 1\r\nSET k 2\r\n")
        let group = node.layout.group(for: Database.all[0].key(ByteBuffer(string: "k")), n: 3)
        return (client, node.layout.preferenceList(for: group).primaries.map { FakeReplica($0, at: node) })
    }

    private func pass(_ milliseconds: Int64, for client: Conversation) throws -> String {
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(milliseconds))
        return try client.heard()
    }

    @Test(arguments: [2 ... 2, 3 ... 3] as [ClosedRange<UInt64>])
    func itWaitsUntilTheLastOwnerHasEveryWrite(gap: ClosedRange<UInt64>) throws {
        let (client, owners) = try afterTwoWrites()
        owners[2].state.withLock { $0.gaps = [gap] }
        #expect(try client.say("WAIT 1 0\r\nWAIT 2 0\r\nPING\r\n") == ":1\r\n")
        #expect(try pass(60_000, for: client) == "")
        #expect(try Conversation(node, beside: client).value(of: "INFO").plainText.contains("blocked_clients:1\r\n"))
        owners[2].state.withLock { $0.gaps = [] }
        #expect(try pass(100, for: client) == ":2\r\n+PONG\r\n")
    }

    @Test func atTheTimeoutItTellsTheCopiesThatThereAre() throws {
        let (client, owners) = try afterTwoWrites()
        owners[0].state.withLock { $0.answers = false }
        #expect(try client.say("WAIT 2 500\r\n") + pass(499, for: client) == "")
        #expect(try pass(1, for: client) == ":1\r\n")
        #expect(try client.say("MULTI\r\nWAIT 2 0\r\nEXEC\r\n").hasSuffix("*1\r\n:1\r\n"))
        #expect(try client.say("WAIT 1 -1\r\n") == "-ERR timeout is negative\r\n")
    }

    @Test func waitaofCountsOnlyFsyncedCopies() throws {
        let (client, owners) = try afterTwoWrites()
        owners[1].state.withLock { $0.isSynced = false }
        #expect(try client.say("WAIT 2 0\r\nWAITAOF 1 2 0\r\n") == ":2\r\n")
        owners[1].state.withLock { $0.isSynced = true }
        #expect(try pass(100, for: client) == "*2\r\n:1\r\n:2\r\n")
    }

    @Test func aCounterThatItsMinterHasSkippedIsNotWaitedFor() throws {
        let (client, owners) = try afterTwoWrites()
        for owner in owners { owner.state.withLock { $0.gaps = [1 ... 1] } }
        #expect(try client.say("WAIT 2 0\r\n") == ":2\r\n")
    }

    @Test func aNodeThatStopsEndsTheWaitWithAnError() throws {
        let (client, _) = try afterTwoWrites()
        #expect(try client.say("WAIT 3 0\r\n") == "")
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(try client.heard().hasPrefix("-UNBLOCKED") && !client.channel.isActive)
    }
}

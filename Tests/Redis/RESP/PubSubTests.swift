// Subscriptions and messages. Connections that are not beside each other stand for those of different nodes.

import CoterieAccess
import CoterieFakeNode
import CoteriePrimitives
import CoterieTransport
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

/// An aggregate of strings and numbers, as it is sent.
func frame(_ parts: Any..., sign: String = "*") -> String {
    "\(sign)\(parts.count)\r\n"
        + parts.map { $0 is Int ? ":\($0)\r\n" : "$\("\($0)".utf8.count)\r\n\($0)\r\n" }.joined()
}

@Suite struct PubSubTests {
    private let node = ScriptedGateway()

    @Test func messagesReachAllLoopsInOrderAndAreCounted() throws {
        let (a, b, publisher) = (try Conversation(node), try Conversation(node), try Conversation(node))
        #expect(
            try a.say("SUBSCRIBE c\r\nSSUBSCRIBE c\r\n") == frame("subscribe", "c", 1) + frame("ssubscribe", "c", 1))
        #expect(try b.say("HELLO 3\r\nPSUBSCRIBE c*\r\n").hasSuffix(frame("psubscribe", "c*", 1, sign: ">")))
        #expect(try publisher.say("PUBLISH c 1\r\nSPUBLISH c 2\r\nPUBLISH x 3\r\n") == ":2\r\n:1\r\n:0\r\n")
        #expect(try a.heard() == frame("message", "c", "1") + frame("smessage", "c", "2"))
        #expect(try b.say("PING\r\n") == frame("pmessage", "c*", "c", "1", sign: ">") + "+PONG\r\n")
        #expect(
            try publisher.say("PUBSUB CHANNELS\r\nPUBSUB NUMPAT\r\nPUBSUB SHARDNUMSUB c x\r\n")
                == frame("c") + ":1\r\n" + frame("c", 1, "x", 0))
        #expect(try publisher.say("MULTI\r\nINCR n\r\nPUBLISH c 4\r\nEXEC\r\n").hasSuffix(frame(1, 2)))
    }

    @Test func aSubscriberOfVersionTwoHasFewCommands() throws {
        let client = try Conversation(node)
        #expect(try client.say("SUBSCRIBE a\r\nGET k\r\n").contains("-ERR Can't execute 'get'"))
        #expect(try client.say("PING\r\n") == frame("pong", ""))
        #expect(try client.say("UNSUBSCRIBE\r\nGET k\r\n") == frame("unsubscribe", "a", 0) + "$-1\r\n")
        #expect(try client.say("SUBSCRIBE a\r\nRESET\r\nPUBLISH a m\r\n").hasSuffix("+RESET\r\n:0\r\n"))
    }

    @Test func aMessageWaitsForEarlierWritesAndFollowsItsConfirmation() throws {
        let client = try Conversation(node)
        node.change { $0.isHeld = true }
        _ = try client.say("SET k v\r\nPUBLISH c m\r\n")
        #expect(node.state.withLock { $0.broadcasts.isEmpty })
        let subscriber = try Conversation(node)
        subscriber.read("SUBSCRIBE c " + String(repeating: " ", count: 600) + "\r\n")
        _ = subscriber.client.loop.receive(
            MessageTopic.message.broadcast(ByteBuffer(string: "c"), ByteBuffer(string: "m")))
        #expect(try subscriber.heard() == frame("subscribe", "c", 1) + frame("message", "c", "m"))
    }

    @Test func aSlowSubscriberIsDisconnectedAndLeavesNothing() throws {
        let held = ByteBudget(limit: 1 << 30)
        let slow = try Conversation(node, held: held) { $0.maxSubscriberBytes = 1_000 }
        _ = try slow.say("SUBSCRIBE " + (0 ..< 200).map { "c\($0)" }.joined(separator: " ") + "\r\n")
        #expect(held.usedBytes > 0)
        slow.channel.isWritable = false
        let line = "PUBLISH c0 " + String(repeating: "x", count: 600) + "\r\n"
        #expect(try Conversation(node).say(line + line) == ":1\r\n:0\r\n")
        #expect(!slow.channel.isActive && slow.client.loop.subscriptions.isEmpty && held.usedBytes == 0)
    }

    @Test func subscriptionsAreBoundedAndNeverIdle() throws {
        let client = try Conversation(node) { ($0.maxSubscriptions, $0.idleTimeout) = (1, .seconds(1)) }
        #expect(try client.say("SUBSCRIBE a b\r\n").hasPrefix("-ERR a connection has at most 1 "))
        _ = try client.say("SUBSCRIBE a\r\n")
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(5))
        #expect(client.channel.isActive)
    }

    @Test func channelsNeedTheRightsOfKeys() async throws {
        let (control, grant) = (try Persona.control(), Grant(.read, prefix: "app:"))
        try control.apply(.grant(grant), to: "guest")
        let guest = try Conversation(node, as: try await Persona.guest.session(at: control))
        let (publisher, other) = (try Conversation(node), try Conversation(node))
        _ = try other.say("SUBSCRIBE secret app:b\r\n")
        for line in ["SUBSCRIBE secret\r\n", "PUBLISH app:a m\r\n"] {
            #expect(try guest.say(line).hasPrefix("-NOPERM"))
        }
        #expect(try guest.say("PUBSUB CHANNELS\r\nPUBSUB NUMSUB secret\r\n") == frame("app:b") + frame("secret", 0))
        _ = try guest.say("PSUBSCRIBE *\r\n")
        _ = try publisher.say("PUBLISH secret 1\r\nPUBLISH app:a 2\r\n")
        try control.apply(.revoke(grant), to: "guest")
        _ = try publisher.say("PUBLISH app:a 3\r\n")
        #expect(try guest.heard() == frame("pmessage", "*", "app:a", "2"))
    }
}

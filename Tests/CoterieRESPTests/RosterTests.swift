// Connections of one event loop are served together, and none loses a command by waiting for that.

import CoterieFakeNode
import CoterieWire
import NIOCore
import NIOEmbedded
import Testing

@testable import CoterieRESP

@Suite struct RosterTests {
    @Test func keysOfManyConnectionsAreAnnouncedTogether() throws {
        let first = try Conversation()
        let clients = try [first] + (1 ..< 20).map { _ in try Conversation(first.node, beside: first) }
        for (number, client) in clients.enumerated() { client.read("INCRBY k\(number) \(number)\r\n") }
        #expect(first.node.fake.requests.isEmpty)
        #expect(try clients.map { try $0.heard() } == clients.indices.map { ":\($0)\r\n" })
        #expect(first.node.announced.map(\.after) == [0, 16])
        #expect(first.node.announced.map(\.writes.count) == [16, 4])
    }

    @Test func aLongPipelineBeginsAtOnceBehindWhatHasWaited() throws {
        let client = try Conversation()
        client.read("SET a 1\r\nINCR")
        client.read(" a\r\n" + String(repeating: "PING\r\n", count: 100))
        #expect(client.node.fake.requests.count == 2)
        #expect(try client.heard() == "+OK\r\n:2\r\n" + String(repeating: "+PONG\r\n", count: 100))
    }

    @Test func theCommandOfAClientThatIsGoneAtOnceIsPerformed() throws {
        let client = try Conversation()
        client.read("SET a 1\r\n")
        client.channel.close(promise: nil)
        #expect(try Conversation(client.node, beside: client).say("GET a\r\n") == "$1\r\n1\r\n")
    }

    @Test func whatWasReadBeforeTheDoorClosesIsAnswered() throws {
        let client = try Conversation()
        client.read("SET a 1\r\n")
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(try client.heard() == "+OK\r\n")
        #expect(!client.channel.isActive)
    }

    /// A read and a write of `SPOP`, and once more where what came between them matters.
    @Test(arguments: [(2, "SADD s z", false), (2, "SREM s c", false), (2, "SREM s a", true), (4, "SADD s z", true)])
    func aPopBeginsAnewOnlyWhereItHasTo(count: Int, between: String, beginsAnew: Bool) throws {
        let client = try Conversation()
        let other = try Conversation(client.node, beside: client)
        _ = try client.say("SADD s a b c\r\n")
        client.read("SPOP s \(count)\r\n")
        #expect(try other.say(between + "\r\n") == ":1\r\n")
        #expect(try client.heard().hasPrefix("*\(count)\r\n"))
        #expect(client.node.fake.requests.count(where: \.operation.isWrite) == (beginsAnew ? 4 : 3))
    }
}

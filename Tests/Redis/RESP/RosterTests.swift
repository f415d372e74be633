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
        #expect(first.node.announced.map(\.writes) == [16, 4])
    }

    @Test func aLongPipelineBeginsAtOnceBehindWhatHasWaited() throws {
        let client = try Conversation()
        client.read("SET a 1\r\nSTRLEN")
        client.read(" a\r\n" + String(repeating: "PING\r\n", count: 100))
        #expect(client.node.fake.requests.count == 2)
        #expect(try client.heard() == "+OK\r\n:1\r\n" + String(repeating: "+PONG\r\n", count: 100))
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
}

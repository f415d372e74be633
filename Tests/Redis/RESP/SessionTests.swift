// Order, patience and limits of one connection.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct SessionTests {
    @Test func answersKeepTheOrderOfTheirCommandsWhateverIsReadyFirst() throws {
        let client = try Conversation()
        _ = try client.say("SET a 1\r\n")
        client.node.change { $0.isHeld = true }
        #expect(try client.say("GET a\r\nPING\r\nGET nothing\r\nGET a\r\n") == "")
        #expect(client.node.fake.requests.count == 4)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == "$1\r\n1\r\n+PONG\r\n$-1\r\n$1\r\n1\r\n")
    }

    /// What the node has written itself is there for whatever follows.
    @Test func writesOfOneKeyAreUnderWayTogetherWhereTheNodeOwnsIt() throws {
        let client = try Conversation()
        _ = try client.say("COTERIE.OPT ORDERED off\r\n")
        client.node.change { $0.isHeld = true }
        _ = try client.say("INCR n\r\nINCR n\r\nGET n\r\n")
        #expect(client.node.fake.requests.count == 3)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == ":1\r\n:2\r\n$1\r\n2\r\n")
    }

    @Test func elsewhereACommandWaitsForAnEarlierWriteOfItsKey() throws {
        let client = try Conversation()
        client.node.change { ($0.isHeld, $0.isOwner) = (true, false) }
        _ = try client.say("SET a 1\r\nGET a\r\nGET b\r\n")
        #expect(client.node.fake.requests.count == 1)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == "+OK\r\n$1\r\n1\r\n$-1\r\n")
        #expect(client.node.fake.requests.count == 3)
    }

    @Test func aWriteWaitsForAnEarlierReadOfItsKeyAndSoDoesWhatTouchesAllKeys() throws {
        for next in ["SET a 2", "DEL b a", "DBSIZE", "COTERIE.RECEIPT"] {
            let client = try Conversation()
            client.node.change { $0.isHeld = true }
            _ = try client.say("GET a\r\n\(next)\r\n")
            #expect(client.node.fake.requests.count == 1)
            client.node.change { $0.isHeld = false }
            #expect(try client.heard().hasPrefix("$-1\r\n"))
        }
    }

    @Test func fewCommandsAboutALargeCollectionAreUnderWay() throws {
        let client = try Conversation()
        // Plain writes leave it in one object, which each read brings.
        _ = try client.say("COTERIE.OPT ORDERED off\r\n")
        for part in [0 ..< 500, 500 ..< 1_000] {
            _ = try client.say(Conversation.command(["SADD", "s"] + part.map { "\($0)" }))
        }
        for _ in 0 ..< 8 { #expect(try client.say("SCARD s\r\n") == ":1000\r\n") }
        let before = client.node.fake.requests.count
        client.node.change { $0.isHeld = true }
        _ = try client.say(String(repeating: "SCARD s\r\n", count: 100))
        #expect(client.node.fake.requests.count - before == 32)
    }

    @Test func keysThatAreTooManyForOneAnswerCanBeCountedAndScanned() throws {
        var limits = Limits()
        limits.maxHeldBytes = 10_000
        let client = try Conversation(ScriptedGateway(limits: limits))
        for number in 0 ..< 100 { _ = try client.say("SET k\(number) v\r\n") }
        #expect(try client.say("KEYS *\r\n").hasPrefix("-ERR too many keys for one answer: use SCAN"))
        #expect(try client.say("KEYS k1*\r\n").hasPrefix("*11\r\n"))
        #expect(try client.say("DBSIZE\r\n") == ":100\r\n")
        #expect(try client.say("SCAN 0\r\n").hasPrefix("*2\r\n"))
    }

    @Test func noMoreIsBegunThanMayBeUnderWay() throws {
        let client = try Conversation { $0.maxPipelined = 3 }
        client.node.change { $0.isHeld = true }
        _ = try client.say(String(repeating: "GET a\r\n", count: 10))
        #expect(client.node.fake.requests.count == 3)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == String(repeating: "$-1\r\n", count: 10))
    }

    /// Many clients send a whole pipeline before they read the first answer.
    @Test func whatIsSentIsTakenThoughTheAnswersAreNot() throws {
        let client = try Conversation { $0.maxCommandBytes = 1 << 10 }
        let reads = Reads()
        try client.channel.pipeline.syncOperations.addHandler(reads, position: .first)
        func setWritable(_ isWritable: Bool) {
            client.channel.isWritable = isWritable
            client.channel.pipeline.fireChannelWritabilityChanged()
        }
        setWritable(false)
        client.channel.read()
        #expect(reads.count == 1)
        #expect(try client.say(String(repeating: "GET a\r\n", count: 200)) == "")
        client.channel.read()
        #expect(reads.count == 1, "as much as a command may have, and no more")
        setWritable(true)
        #expect(try client.heard() == String(repeating: "$-1\r\n", count: 200))
        #expect(reads.count == 2)
    }

    @Test func anAnswerThatIsTooLongIsRefused() throws {
        let client = try Conversation()
        _ = try client.say(Conversation.command(["SADD", "s", String(repeating: "x", count: 5_000)]))
        #expect(try client.say("SRANDMEMBER s -1000000\r\n").hasPrefix("-ERR the command needs too much"))
        #expect(try client.say("SCARD s\r\n") == ":1\r\n")
    }

    /// The keys `a` and `b` lie in different slots.
    @Test(arguments: ["SRANDMEMBER s -5000000", "HRANDFIELD h -2000000 WITHVALUES", "LCS a b LEN"])
    func aReadMayDoNoMoreAtItsListenerThanAtAHolder(line: String) throws {
        let (client, text) = (try Conversation(), String(repeating: "ab", count: 2_500))
        _ = try client.say("SADD s m\r\nHSET h f v\r\nSET a \(text)\r\nSET b \(text)\r\n")
        #expect(try client.say(line + "\r\n").hasPrefix("-ERR the command needs too much"))
    }

    @Test func manyValuesThatAreTooLongTogetherAreRefused() throws {
        var limits = Limits()
        limits.maxHeldBytes = 1 << 20
        let client = try Conversation(ScriptedGateway(limits: limits))
        _ = try client.say(Conversation.command(["SET", "a", String(repeating: "x", count: 100_000)]))
        #expect(try client.say("MGET a a a\r\n").hasPrefix("*3\r\n$100000\r\n"))
        let many = try client.say(Conversation.command(["MGET"] + Array(repeating: "a", count: 500)))
        #expect(many.hasPrefix("-ERR the answer would be too long"), "\(many.prefix(100))")
    }

    @Test func aPipelinesKeysAreAnnouncedAndItsRefusalsKeepTheirTurn() throws {
        let client = try Conversation()
        let heard = try client.say("SET a 1\r\nGET\r\nGET a\r\nPING\r\nSET b 2\r\n*1\r\n:1\r\nSET c 3\r\n")
        #expect(
            heard.split(separator: "\r\n").map { $0.prefix(4) } == ["+OK", "-ERR", "$1", "1", "+PON", "+OK", "-ERR"])
        #expect(client.node.announced.map(\.after) == [0])
        #expect(client.node.announced.map(\.writes) == [2])
    }

    @Test func fewCommandsAndFewBytesAreReadAhead() throws {
        let client = try Conversation()
        _ = try client.say((0 ..< 20).map { "SET k\($0) v\r\n" }.joined())
        _ = try client.say((0 ..< 3).map { "SET k\($0) \(String(repeating: "v", count: 3_000))\r\n" }.joined())
        #expect(client.node.announced.map(\.writes) == [16, 4, 2, 1])
    }

    @Test func aClientThatSaysQuitIsAnsweredAndSentAway() throws {
        let client = try Conversation()
        #expect(try client.say("SET a 1\r\nQUIT\r\nSET a 2\r\n") == "+OK\r\n+OK\r\n")
        #expect(!client.channel.isActive)
        #expect(client.node.fake.requests.count == 1)
    }

    @Test func whoClosesItsSideIsAnsweredFirst() throws {
        let client = try Conversation()
        client.node.change { $0.isHeld = true }
        _ = try client.say("GET a\r\nGET b\r\n")
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(client.channel.isActive)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == "$-1\r\n$-1\r\n")
        #expect(!client.channel.isActive)
    }

    @Test(arguments: ["*1\r\n:1\r\n", "POST / HTTP/1.1\r\nSET a 1\r\n"]) func whatIsNoCommandEndsTheConnection(
        _ text: String
    ) throws {
        let client = try Conversation()
        #expect(try client.say(text).hasPrefix("-ERR "))
        #expect(!client.channel.isActive)
        #expect(client.node.fake.requests.isEmpty)
    }

    @Test func aCommandThatDoesNotEndIsNotWaitedForForever() throws {
        let client = try Conversation { $0.commandTimeout = .seconds(5) }
        _ = try client.say("PING\r\n")
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(60))
        #expect(client.channel.isActive, "who says nothing may stay")
        _ = try client.say("*2\r\n$3\r\nGET")
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(11))
        #expect(!client.channel.isActive)
    }

    @Test func whoIsIdleForTooLongIsSentAwayWhereThatIsWanted() throws {
        let client = try Conversation { $0.idleTimeout = .seconds(3) }
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(2))
        _ = try client.say("PING\r\n")
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(2))
        #expect(client.channel.isActive)
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(2))
        #expect(!client.channel.isActive)
    }

    @Test(arguments: [
        (
            Failure(.insufficientReplicas, "1 of 2", outcome: .unknown),
            "-NOREPLICAS 1 of 2 (the write may have been applied)"
        ),
        (Failure(.insufficientReplicas, "1 of 2"), "-NOREPLICAS 1 of 2 (the write was not applied)"),
        (Failure(.overloaded, "busy"), "-TRYAGAIN busy"), (Failure(.diskFull, "full"), "-MISCONF full"),
        (Failure(.ioError, "fsync failed"), "-MISCONF fsync failed"),
        (Failure(.valueTooLarge, "two\r\nlines"), "-ERR two  lines"),
    ]) func failuresBeginWithRedisWords(_ failure: Failure, _ line: String) throws {
        let client = try Conversation()
        client.node.fake.state.withLock { $0.nextFailure = failure }
        #expect(try client.say("SET a 1\r\n") == line + "\r\n")
    }
}

/// Counts how often the connection is read.
final class Reads: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer
    private(set) var count = 0

    func read(context: ChannelHandlerContext) {
        count += 1
        context.read()
    }
}

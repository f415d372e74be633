// Commands that wait for an element.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct BlockingTests {
    private let node = ScriptedGateway()

    private func waiting(_ line: String, beside other: Conversation? = nil) throws -> Conversation {
        let client = try Conversation(node, beside: other)
        #expect(try client.say(line + "\r\n") == "")
        return client
    }

    private func run(_ line: String) throws -> String { try Conversation(node).say(line + "\r\n") }

    private func pass(_ milliseconds: Int64, for client: Conversation) throws -> String {
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(milliseconds))
        return try client.heard()
    }

    @Test func waitersAreServedInTheirOrder() throws {
        let first = try waiting("BLPOP q 0\r\nPING")
        let rest = try (0 ..< 3).map { _ in try waiting("BLPOP q 0", beside: first) }
        try rest[0].channel.close().wait()
        _ = try run("RPUSH q a b")
        #expect(try first.heard() == frame("q", "a") + "+PONG\r\n")
        #expect(try rest[1].heard() == frame("q", "b") && rest[2].heard() == "")
        try rest[2].channel.close().wait()
        #expect(first.client.loop.waitingRoom.isEmpty)
    }

    /// Each row has the waiters' keys in the order of their arrival, and what each gets.
    @Test(arguments: [
        (["high low", "high low", "high low"], ["h1", "h2", "l1"]),
        (["high", "high", "high low"], ["h1", "h2", "l1"]),
        (["low", "high low", "low high", "low high"], ["l1", "h1", "l2", "h2"]),
    ])
    func oneTransactionServesWaitersByArrivalEachFromItsFirstKey(keys: [String], elements: [String]) throws {
        for seed in Fuzz.seeds(10) {
            var random = SeededGenerator(seed: seed)
            let node = ScriptedGateway()
            let writer = try Conversation(node)
            let waiters = try keys.map { _ in try Conversation(node, beside: writer) }
            for (waiter, keys) in zip(waiters, keys) { _ = try waiter.say("SELECT 1\r\nBLPOP \(keys) 0\r\n") }
            node.change { $0.delayed = [] }
            _ = try writer.say("SELECT 1\r\nMULTI\r\nRPUSH low l1 l2\r\nRPUSH high h1 h2\r\nEXEC\r\n")
            while node.step(&random) { _ = try writer.heard() }
            #expect(try waiters.map { try String($0.heard().dropLast().suffix(2)) } == elements, "seed \(seed)")
        }
    }

    @Test func aNewcomerDoesNotPassAWaiterThatWasWoken() throws {
        let first = try waiting("BLPOP q 0")
        let second = try Conversation(node, beside: first)
        node.change { $0.losesBroadcasts = true }
        _ = try run("RPUSH q a b")
        node.change { $0.delayed = [] }
        first.client.waiter?.wake(for: 0)
        _ = try second.say("BLPOP q 0\r\n")
        #expect(node.state.withLock { $0.delayed?.count } == 1)
        var random = SeededGenerator(seed: 0)
        while node.step(&random) {}
        #expect(try first.heard() == frame("q", "a") && second.heard() == frame("q", "b"))
    }

    @Test func laterCommandsWaitUntilTheTimeout() throws {
        let client = try waiting("BLMOVE {t}a {t}b LEFT LEFT 0.2\r\nMULTI")
        #expect(try pass(199, for: client) == "" && !client.client.transaction.isOpen)
        #expect(try pass(1, for: client) == "*-1\r\n+OK\r\n")
    }

    @Test func aTimeoutWaitsForTheTry() throws {
        let client = try waiting("BLPOP q 0.1")
        node.change { $0.losesBroadcasts = true }
        _ = try run("RPUSH q a")
        node.change { $0.isHeld = true }
        client.client.waiter?.wake(for: 0)
        #expect(try pass(200, for: client) == "")
        node.change { $0.isHeld = false }
        #expect(try client.heard() == frame("q", "a"))
    }

    @Test func aFailedTryIsRepeatedOnlyIfItWasNotApplied() throws {
        _ = try run("RPUSH q a")
        node.fake.state.withLock { $0.nextFailure = Failure(.ownerLost, "gone") }
        #expect(try pass(500, for: waiting("BLPOP q 0")) == frame("q", "a"))
        node.fake.state.withLock { $0.nextFailure = Failure(.ownerLost, "gone", outcome: .unknown) }
        #expect(try run("BLPOP q 0").hasPrefix("-NOREPLICAS"))
    }

    @Test(arguments: [false, true]) func aLeavingClientTakesNothing(_ nodeStops: Bool) throws {
        let client = try waiting("BLPOP q 0\r\nPING")
        let event: any Sendable = nodeStops ? ChannelShouldQuiesceEvent() as any Sendable : ChannelEvent.inputClosed
        client.channel.pipeline.fireUserInboundEventTriggered(event)
        #expect(try client.heard() == "-\(RESPError.unblocked)\r\n" && !client.channel.isActive)
        _ = try run("RPUSH q a")
        #expect(try run("LLEN q") == ":1\r\n")
    }

    @Test func keysOfOtherTypesAreAsInRedis() throws {
        let (pop, move) = (try waiting("BLMPOP 0 2 {t}a {t}b LEFT"), try waiting("BRPOPLPUSH {t}c {t}a 0"))
        _ = try run("ZADD {t}a 1 m\r\nRPUSH {t}b x\r\nRPUSH {t}c y")
        #expect(try pop.heard() == "*2\r\n$4\r\n{t}b\r\n" + frame("x"))
        #expect(try move.heard().hasPrefix("-WRONGTYPE") && run("BLPOP {t}a 0").hasPrefix("-WRONGTYPE"))
    }

    @Test func idleWaitersCostABoundedNumberOfReads() throws {
        let client = try waiting("BZPOPMIN " + (0 ..< 300).map { "{t}\($0)" }.joined(separator: " ") + " 0")
        node.fake.state.withLock { $0.requests = [] }
        _ = try pass(500, for: client)
        #expect(node.fake.requests.count == WaitingRoom.looksPerTick)
        #expect(!node.fake.requests.contains { $0.operation.isWrite })
    }
}

// A transaction is one ordered request, or none.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct TransactionTests {
    private static let crossSlot = "-CROSSSLOT Keys in request don't hash to the same slot"

    @Test func itsCommandsAreOneOrderedRequest() throws {
        let client = try Conversation()
        let heard = try client.say(
            "MULTI\r\nSET {a}1 5\r\nINCR {a}1\r\nLPUSH {a}1 x\r\nRPUSH {a}2 y\r\nPING\r\nEXEC\r\n")
        let replies =
            "*5\r\n+OK\r\n:6\r\n-WRONGTYPE Operation against a key holding the wrong kind of value\r\n:1\r\n+PONG\r\n"
        #expect(heard == "+OK\r\n" + String(repeating: "+QUEUED\r\n", count: 5) + replies)
        #expect(client.node.fake.requests.map(\.options.ordered) == [.all])
    }

    @Test(arguments: [
        ("discard", "+OK"), ("RESET", "+RESET"),
        ("EXEC now", "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command"),
    ]) func nothingOfADroppedOneIsApplied(end: String, answer: String) throws {
        let client = try Conversation()
        _ = try client.say("SET b 100\r\n")
        var pipeline = ByteBuffer()
        for words in [["multi"], ["DECRBY", "b", "30"], ["SET", "b", "1"], ["GET", "b"], ["DEL", "b"]] {
            pipeline.writeImmutableBuffer(Conversation.command(words))
        }
        pipeline.writeString("\(end)\r\nGET b\r\nGET nothing\r\n")
        let queued = String(repeating: "+QUEUED\r\n", count: 4)
        #expect(try client.say(pipeline) == "+OK\r\n\(queued)\(answer)\r\n$3\r\n100\r\n$-1\r\n")
        #expect(client.node.fake.requests.count == 3)
    }

    @Test(arguments: ["DISCARD now", "nonsense", "GET", "SELECT 1", "KEYS *", "XADD s * a b"])
    func aCommandThatCannotBeQueuedAbortsIt(command: String) throws {
        let client = try Conversation()
        #expect(try client.say("MULTI\r\n\(command)\r\n").hasPrefix("+OK\r\n-ERR "))
        #expect(try client.say("INCR b\r\nEXEC\r\n").hasPrefix("+QUEUED\r\n-EXECABORT"))
        #expect(client.node.fake.requests.isEmpty)
    }

    @Test(arguments: ["MULTI", "WATCH b"]) func theseErrorsLeaveItOpen(command: String) throws {
        let client = try Conversation()
        #expect(try client.say("MULTI\r\n\(command)\r\n").hasPrefix("+OK\r\n-ERR "))
        #expect(try client.say("INCR b\r\nEXEC\r\n") == "+QUEUED\r\n*1\r\n:1\r\n")
    }

    @Test func itsEndAloneIsAnError() throws {
        let heard = try Conversation().say("EXEC\r\nDISCARD\r\nINCR b\r\n")
        #expect(heard == "-ERR EXEC without MULTI\r\n-ERR DISCARD without MULTI\r\n:1\r\n")
    }

    @Test(arguments: [
        (true, 0, "a", "b", false), (true, 0, "{t}a", "{t}b", true), (true, 1, "a", "b", true),
        (false, 0, "{t}a", "{t}b", false), (false, 0, "a", "a", true), (false, 1, "a", "b", true),
    ]) func itsKeysMustLieTogether(bySlot: Bool, database: Int, one: String, other: String, isServed: Bool) throws {
        let client = try Conversation(ScriptedGateway(FakeNode(placesRedisBySlot: bySlot)))
        _ = try client.say("SELECT \(database)\r\nMULTI\r\nSET \(one) 1\r\nSET \(other) 1\r\n")
        #expect(try client.say("EXEC\r\n").hasPrefix(isServed ? "*2\r\n" : Self.crossSlot))
        #expect(try client.say("EXISTS \(one) \(other)\r\n") == (isServed ? ":2\r\n" : ":0\r\n"))
    }

    @Test(arguments: [
        ("SET w 2", false), ("DEL w", false), ("EXPIRE w 100", false), ("SET absent 1\r\nDEL absent", false),
        ("SADD large new", false), ("SADD large 7", true), ("SET other 1", true), ("GET w", true),
    ]) func aWatchedKeyMustBeUnchanged(other: String, isApplied: Bool) throws {
        let client = try Conversation()
        _ = try client.say("SELECT 1\r\nSET w 1\r\n")
        _ = try client.say(Conversation.command(["SADD", "large"] + (0 ..< 2_000).map { "\($0)" }))
        #expect(try client.say("WATCH w absent large\r\n") == "+OK\r\n")
        _ = try Conversation(ScriptedGateway(client.node.fake)).say("SELECT 1\r\n\(other)\r\n")
        #expect(try client.say("MULTI\r\nINCR n\r\nEXEC\r\n").hasSuffix(isApplied ? "*1\r\n:1\r\n" : "*-1\r\n"))
        // Either way nothing is watched afterwards.
        #expect(try client.say("MULTI\r\nINCR n\r\nEXEC\r\n").hasSuffix(isApplied ? ":2\r\n" : ":1\r\n"))
    }

    @Test(arguments: [nil, 3, 100]) func anAbsentKeyCanBeWatchedForTenMinutes(writtenInRound: UInt64?) throws {
        let client = try Conversation()
        let (fake, key) = (client.node.fake, Database.all[0].key(ByteBuffer(string: "k")))
        #expect(try client.say("WATCH k\r\n") == "+OK\r\n")
        for round in 1 ... 120 as ClosedRange<UInt64> {
            if round == writtenInRound { _ = try Conversation(ScriptedGateway(fake)).say("SET k 1\r\nDEL k\r\n") }
            fake.state.withLock {
                $0.round = round
                // The tombstone is collected.
                if let writtenInRound, round == writtenInRound + 5 { $0.objects[key] = nil }
            }
            client.channel.embeddedEventLoop.advanceTime(by: .seconds(5))
            #expect(try client.heard() == "")
        }
        let reply = try client.say("MULTI\r\nSET k 2\r\nEXEC\r\n")
        #expect(reply.hasSuffix(writtenInRound == nil ? "*1\r\n+OK\r\n" : "*-1\r\n"))
    }

    @Test func aWatchThatHasFailedAbortsThePipelinedTransaction() throws {
        let client = try Conversation()
        client.node.fake.state.withLock { $0.nextFailure = Failure(.timeout, "late") }
        #expect(
            try client.say("WATCH n\r\nMULTI\r\nINCR n\r\nEXEC\r\n") == "-NOREPLICAS late\r\n+OK\r\n+QUEUED\r\n*-1\r\n")
    }

    @Test func oneThatIsTooLongIsRefusedWhole() throws {
        var limits = Limits()
        limits.maxFrameBytes = 100_000
        let client = try Conversation(ScriptedGateway(limits: limits))
        _ = try client.say("MULTI\r\n")
        let command = Conversation.command(["SET", "k", String(repeating: "v", count: 60_000)])
        #expect(try client.say(command) == "+QUEUED\r\n")
        #expect(try client.say(command).hasPrefix("-ERR a transaction has at most 100000 bytes"))
        #expect(try client.say("EXEC\r\n").hasPrefix("-EXECABORT"))
    }
}

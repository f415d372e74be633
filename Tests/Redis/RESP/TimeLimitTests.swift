// A command is answered before its client gives up and sends it again.

import CoterieFakeNode
import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@Suite struct TimeLimitTests {
    private func limits(of client: Conversation) -> [Int64?] {
        client.node.fake.requests.map { $0.options.timeLimit?.milliseconds }
    }

    @Test func aConnectionMayChooseAnotherThanTheDefault() throws {
        let client = try Conversation()
        _ = try client.say("DECRBY b 30\r\nCOTERIE.OPT TIMEOUT 9000\r\nGET b\r\nCOTERIE.OPT DEFAULT\r\nGET b\r\n")
        #expect(limits(of: client) == [2_500, 9_000, 2_500])
    }

    @Test(arguments: ["SUNIONSTORE b a", "PFMERGE b c"]) func theStepsOfACommandShareIt(command: String) throws {
        let client = try Conversation()
        _ = try client.say("SADD a 1\r\n")
        client.node.change { $0.duration = .seconds(2) }
        #expect(try client.say(command + "\r\n").hasPrefix("-NOREPLICAS"))
        #expect(limits(of: client).suffix(2) == [2_500, 500])
    }

    @Test func aCommandOfManyKeysOrMembersLastsAsLongAsItGetsOn() throws {
        let client = try Conversation()
        let names = (0 ..< 1_200).map { "k\($0)" }
        client.node.change { $0.duration = .seconds(2) }
        #expect(try client.say(Conversation.command(["SADD", "s"] + names)) == ":1200\r\n")
        #expect(try client.say(Conversation.command(["MSET"] + names.prefix(200))) == "+OK\r\n")
        #expect(try client.say(Conversation.command(["DEL"] + names.prefix(200))) == ":100\r\n")
    }

    @Test func aCommandOfManyKeysEndsAtItsFirstFailure() throws {
        let client = try Conversation()
        client.node.change { $0.duration = .seconds(60) }
        #expect(try client.say(Conversation.command(["MGET"] + (0 ..< 500).map { "k\($0)" })).hasPrefix("-NOREPLICAS"))
        #expect(client.node.fake.requests.count == 64)
    }

    @Test func aFailedWriteOfManyKeysSaysThatOthersWereWritten() throws {
        let client = try Conversation()
        client.node.fake.state.withLock { $0.nextFailure = Failure(.overloaded, "busy") }
        #expect(try client.say("MSET a 1 b 2\r\n") == "-TRYAGAIN busy (the write may have been applied)\r\n")
    }

    @Test func commandsThatWaitBehindOneThatTimesOutAreNotBegun() throws {
        let client = try Conversation()
        client.node.change { ($0.duration, $0.isHeld, $0.isOwner) = (.seconds(60), true, false) }
        _ = try client.say(String(repeating: "INCR n\r\n", count: 20))
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(2_500))
        client.node.change { $0.isHeld = false }
        #expect(try client.heard().split(separator: "\r\n").count { $0.hasPrefix("-NOREPLICAS") } == 20)
        #expect(client.node.fake.requests.count == 1)
        client.node.change { $0.duration = nil }
        #expect(try client.say("INCR other\r\n") == ":1\r\n")
    }
}

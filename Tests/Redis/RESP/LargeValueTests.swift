// What commands about large values make a node fetch and hold.

import CoterieFakeNode
import CoteriePrimitives
import CoterieTransport
import CoterieWire
import NIOCore
import NIOEmbedded
import Testing

@Suite struct LargeValueTests {
    private let value = String(repeating: "x", count: 100_000)

    @Test(arguments: [
        ("EXISTS a h", ":2"), ("TYPE a", "+string"), ("TTL a", ":-1"), ("EXPIRE a 9", ":1"), ("PERSIST a", ":0"),
        ("DEL a h", ":2"), ("STRLEN a", ":100000"), ("SETNX a 1", ":0"), ("SET a 1 XX", "+OK"), ("HEXISTS h f", ":1"),
        ("HSTRLEN h f", ":100000"), ("HSETNX h f 1", ":0"), ("HDEL h f", ":1"),
    ]) func aCommandThatNeedsNoValueAsksForNone(command: String, answer: String) throws {
        let client = try Conversation()
        _ = try client.say(Conversation.command(["SET", "a", value]))
        _ = try client.say(Conversation.command(["HSET", "h", "f", value]))
        let before = client.node.returnedBytes
        #expect(try client.say(command + "\r\n") == answer + "\r\n")
        #expect(client.node.returnedBytes - before < 1_000)
    }

    @Test func aLengthIsRightForValuesThatResembleAPlaceholderOrAreNumbers() throws {
        let client = try Conversation()
        var set = ByteBuffer(string: "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$32\r\n")
        set.writeBytes([0xFF] + [UInt8](repeating: 0, count: 30) + [7])
        set.writeString("\r\nSTRLEN a\r\n")
        #expect(try client.say(set) == "+OK\r\n:32\r\n")
        let long = "1." + String(repeating: "0", count: 33)
        #expect(try client.say("SET n \(long)\r\nSTRLEN n\r\n") == "+OK\r\n:35\r\n")
        #expect(try client.say("INCRBYFLOAT n 0.5\r\nSTRLEN n\r\n") == "$3\r\n1.5\r\n:3\r\n")
    }

    @Test func whatCommandsGatherCountsForAllClientsTogether() throws {
        let held = ByteBudget(limit: 1 << 20)
        let client = try Conversation(held: held)
        for key in ["a", "b", "c", "d"] { _ = try client.say(Conversation.command(["SET", key, value])) }
        let others = ClientHold(budget: held, limits: Limits())
        others.addRequests(800_000)
        #expect(try client.say("MGET a b c d\r\n").hasPrefix("-TRYAGAIN clients hold too much"))
        #expect(try client.say(Conversation.command(["EXISTS"] + Array(repeating: "a", count: 900))) == ":900\r\n")
        others.end()
        let one = "$100000\r\n\(value)\r\n"
        #expect(try client.say("MGET a nothing a\r\n") == "*3\r\n\(one)$-1\r\n\(one)")
        #expect(held.usedBytes == 0)
    }

    @Test func writesUnderWayCountAndStopTheReadingBeforeTheBudgetIsUsedUp() throws {
        let held = ByteBudget(limit: 1 << 20)
        let client = try Conversation(held: held)
        let reads = Reads()
        try client.channel.pipeline.syncOperations.addHandler(reads, position: .first)
        client.node.change { $0.isHeld = true }
        for number in 0 ..< 6 {
            client.channel.read()
            _ = try client.say(Conversation.command(["SET", "k\(number)", value]))
        }
        client.channel.read()
        #expect(reads.count == 6 && held.usedBytes > 500_000)
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == String(repeating: "+OK\r\n", count: 6))
        #expect(reads.count == 7 && held.usedBytes == 0)
    }
}

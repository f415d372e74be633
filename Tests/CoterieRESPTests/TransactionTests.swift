// Transactions are not served, and nothing in one is applied.

import CoterieFakeNode
import CoterieWire
import NIOCore
import Testing

@Suite struct TransactionTests {
    private static let aborted =
        "-EXECABORT Transaction discarded because of: MULTI is not served: send the commands without a transaction"

    @Test(arguments: [
        ("EXEC", aborted), ("discard", "+OK"), ("RESET", "+RESET"),
        ("EXEC now", "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command"),
    ]) func nothingBetweenMultiAndItsEndIsApplied(end: String, answer: String) throws {
        let client = try Conversation()
        _ = try client.say("SET b 100\r\n")
        var pipeline = ByteBuffer()
        for words in [
            ["multi"], ["DECRBY", "b", "30"], ["SET", "b", "1"], ["GET", "b"], ["HELLO", "3"], ["DEL", "b"],
        ] {
            pipeline.writeImmutableBuffer(Conversation.command(words))
        }
        pipeline.writeString("\(end)\r\nGET b\r\nGET nothing\r\n")
        let queued = String(repeating: "+QUEUED\r\n", count: 5)
        #expect(try client.say(pipeline) == "+OK\r\n\(queued)\(answer)\r\n$3\r\n100\r\n$-1\r\n")
        #expect(client.node.fake.requests.count == 3)
    }

    @Test(arguments: ["MULTI", "DISCARD now", "RESET now", "WATCH b", "nonsense", "GET"])
    func anErrorDoesNotEndIt(command: String) throws {
        let client = try Conversation()
        #expect(try client.say("MULTI\r\n\(command)\r\n").hasPrefix("+OK\r\n-ERR "))
        #expect(try client.say("INCR b\r\n") == "+QUEUED\r\n")
        #expect(try client.say("QUIT\r\n") == "+OK\r\n")
        #expect(client.node.fake.requests.isEmpty)
    }

    @Test func itsEndAloneIsAnError() throws {
        let heard = try Conversation().say("EXEC\r\nDISCARD\r\nINCR b\r\n")
        #expect(heard == "-ERR EXEC without MULTI\r\n-ERR DISCARD without MULTI\r\n:1\r\n")
    }
}

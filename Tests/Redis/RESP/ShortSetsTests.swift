// A short `SET`, which the reader recognises early, is a plain assignment, and keeps its place among the others.

import CoterieFakeNode
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct ShortSetsTests {
    private func pipeline(_ commands: [[String]]) -> String {
        commands.map { String(buffer: Conversation.command($0)) }.joined()
    }

    @Test func theNodeIsAskedForAnAssignment() throws {
        let sets = (0 ..< 44).map { ["SET", "k\0\0\0\($0 % 7)", String(repeating: "v", count: $0 * $0)] }
        let client = try Conversation()
        #expect(try client.say(pipeline(sets)) == String(repeating: "+OK\r\n", count: sets.count))
        let expected = sets.map {
            ClientRequest(
                key: Database.all[0].key(ByteBuffer(string: $0[1])),
                operation: .update(
                    RedisOperation.assign(ByteBuffer(string: $0[2])).canonicalBytes(), context: nil, id: nil),
                options: client.client.options)
        }
        #expect(client.node.fake.requests == expected)
    }

    @Test func itTakesTheOptionsOfItsConnection() throws {
        let client = try Conversation()
        let sets = [["SET", "a", "1"], ["SET", "b", "1"]]
        _ = try client.say(pipeline([["COTERIE.OPT", "W", "3"]] + sets + [["COTERIE.OPT", "DEFAULT"]] + sets))
        #expect(client.node.fake.requests.map(\.options.w) == [.count(3), .count(3), nil, nil])
    }

    @Test(arguments: [true, false]) func itWaitsForAReadOfItsKeyAndIsWaitedForUnlessTheNodeHasMadeIt(isOwner: Bool)
        throws
    {
        let client = try Conversation()
        client.node.change { ($0.isHeld, $0.isOwner) = (true, isOwner) }
        let commands = [["SET", "a", "1"], ["SET", "a", "2"], ["GET", "a"], ["SET", "a", "3"], ["GET", "a"]]
        #expect(try client.say(pipeline(commands)) == "")
        #expect(client.node.fake.requests.count == (isOwner ? 3 : 1))
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == "+OK\r\n+OK\r\n$1\r\n2\r\n+OK\r\n$1\r\n3\r\n")
    }
}

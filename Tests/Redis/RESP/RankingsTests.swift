// What is kept of large sorted sets shows in no answer, and has a limit.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct RankingsTests {
    private func isKept(_ key: String, _ talk: Conversation) -> Bool {
        talk.client.loop.rankings.has(talk.client.database.key(ByteBuffer(string: key)).bytes)
    }

    private func rank(_ key: String, _ talk: Conversation) throws {
        _ = try talk.say(Conversation.command(["ZADD", key] + (0 ..< 200).flatMap { ["\($0)", "m\($0)"] }))
        #expect(try talk.say("ZRANK \(key) m7\r\n") == ":7\r\n")
    }

    @Test(arguments: [
        ("ZREM z m0", ":6\r\n:199\r\n"), ("ZADD z -1 new", ":8\r\n:201\r\n"), ("ZINCRBY z 2.5 m7", ":9\r\n:200\r\n"),
        ("DEL z", "$-1\r\n:0\r\n"), ("DEL z\r\nZADD z 1 m7", ":0\r\n:1\r\n"), ("SET z text", "-WRONGTYPE"),
    ])
    func whatOthersWriteShowsAtOnce(command: String, answers: String) throws {
        let talk = try Conversation()
        try rank("z", talk)
        try #require(isKept("z", talk))
        _ = try Conversation(talk.node).say(command + "\r\n")
        #expect(try talk.say("ZRANK z m7\r\nZCARD z\r\n").hasPrefix(answers))
    }

    /// Asked so often that it is sorted on the way.
    @Test(arguments: [
        ("(3 (6", 2), ("(3 3", 0), ("6 3", 0), ("(inf inf", 0), ("inf inf", 1), ("-inf (-inf", 0), ("(-inf (inf", 200),
        ("(0 1", 1),
    ])
    func endsOfARange(ends: String, count: Int) throws {
        let talk = try Conversation()
        try rank("z", talk)
        _ = try talk.say("ZADD z inf best -inf worst\r\n")
        for _ in 0 ..< 10 {
            #expect(
                try talk.say("ZCOUNT z \(ends)\r\nZRANGEBYSCORE z \(ends)\r\n").hasPrefix(":\(count)\r\n*\(count)\r\n"))
        }
    }

    /// One takes some 24 KB.
    @Test(arguments: [(0, ""), (60_000, "cd"), (120_000, "abcd")]) func noMoreAreKeptThanFit(bytes: Int, kept: String)
        throws
    {
        let talk = try Conversation { $0.rankingBytes = bytes }
        for key in "abcddd" { try rank("\(key)", talk) }
        #expect("abcd".filter { isKept("\($0)", talk) } == kept)
    }
}

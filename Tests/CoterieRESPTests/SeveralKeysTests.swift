// Commands of several keys, where those are too many or too large for a transcript.

import CoterieCausality
import CoterieFakeNode
import CoterieWire
import Testing

@Suite struct SeveralKeysTests {
    /// Behind the first 64 the writes begin as earlier ones are answered.
    @Test func ofAKeyThatIsNamedAgainTheLastValueCounts() throws {
        let talk = try Conversation()
        _ = try talk.say(Conversation.command(["MSET"] + (0 ..< 100).flatMap { ["k", "\($0)"] }))
        #expect(try talk.say("GET k\r\n") == "$2\r\n99\r\n")
    }

    @Test(arguments: [
        ("SINTER few many", "*1\r\n$2\r\nm7\r\n"), ("SINTER many few many", "*1\r\n$2\r\nm7\r\n"),
        ("SDIFF few many", "*1\r\n$1\r\nx\r\n"), ("SDIFFSTORE d many few", ":99\r\n"), ("SINTER many none", "*0\r\n"),
        ("SINTER none many text", "-WRONGTYPE"), ("SUNION" + String(repeating: " many", count: 500), "-ERR the values"),
    ])
    func setsOfUnlikeSizes(command: String, answer: String) throws {
        var limits = Limits()
        limits.maxHeldBytes = 1 << 20
        let talk = try Conversation(ScriptedGateway(limits: limits))
        _ = try talk.say(Conversation.command(["SADD", "many"] + (0 ..< 100).map { "m\($0)" }))
        _ = try talk.say("SADD few m7 x\r\nSET text 1\r\n")
        #expect(try talk.say(command + "\r\n").hasPrefix(answer))
    }

    /// Else an owner that is behind would leave members in it.
    @Test func whatIsStoredReplacesAllThatTheQuorumHad() throws {
        let talk = try Conversation()
        _ = try talk.say("SADD target old\r\nSADD source new\r\nSUNIONSTORE target source\r\n")
        guard case .update(_, let seen?, _)? = talk.node.fake.requests.last?.operation, !seen.isEmpty else {
            Issue.record("the write does not tell what was read")
            return
        }
    }
}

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

    /// Runs `command` up to its first answer from the node, then `other` on another connection, and then the rest.
    private func interrupt(_ command: String, of talk: Conversation, by other: String) throws -> String {
        talk.node.change { $0.isHeld = true }
        _ = try talk.say(command + "\r\n")
        let second = try Conversation(ScriptedGateway(talk.node.fake))
        #expect(try !second.say(other + "\r\n").contains("-"))
        talk.node.change { $0.isHeld = false }
        return try talk.heard()
    }

    @Test func aStoreIntoOneOfItsSourcesLosesNoConcurrentWrite() throws {
        let talk = try Conversation()
        _ = try talk.say("SADD target old\r\nSADD source new\r\n")
        #expect(try interrupt("SUNIONSTORE target target source", of: talk, by: "SADD target late") == ":3\r\n")
        #expect(try talk.say("SISMEMBER target late\r\n") == ":1\r\n")
    }

    @Test(arguments: [
        ("SMOVE from theirs m", ":0"), ("SMOVE from mine m", ":1"), ("SREM from m\r\nSADD mine m", ":1"),
    ]) func aMoveThatLosesLeavesTheTargetAsOthersMadeIt(other: String, isInTarget: String) throws {
        let talk = try Conversation()
        _ = try talk.say("SADD from m n\r\n")
        #expect(try interrupt("SMOVE from mine m", of: talk, by: other) == ":0\r\n")
        #expect(try talk.say("SISMEMBER mine m\r\n") == isInTarget + "\r\n")
    }

    /// The loser has added the member first, and the winner then moves it to the same set.
    @Test func aMoveThatLosesDoesNotUndoTheWinnersAddition() throws {
        let talk = try Conversation()
        _ = try talk.say("SADD from m\r\n")
        talk.node.change { $0.isHeld = true }
        _ = try talk.say("SMOVE from to m\r\n")
        talk.node.change { $0.isHeld = false }
        #expect(talk.node.answer())
        #expect(try Conversation(ScriptedGateway(talk.node.fake)).say("SMOVE from to m\r\n") == ":1\r\n")
        #expect(try talk.heard() == ":0\r\n")
        #expect(try talk.say("SISMEMBER to m\r\n") == ":1\r\n")
    }
}

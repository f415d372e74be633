// Commands of several keys, where those are too many or too large for a transcript.

import CoterieCausality
import CoterieFakeNode
import CoterieRing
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
        ("SINTER none many text", "-WRONGTYPE"),
        ("SUNION" + (0 ..< 500).map { " many\($0)" }.joined(), "-ERR the values"),
    ])
    func setsOfUnlikeSizes(command: String, answer: String) throws {
        var limits = Limits()
        limits.maxHeldBytes = 1 << 20
        let talk = try Conversation(ScriptedGateway(limits: limits))
        _ = try talk.say(Conversation.command(["SADD", "many"] + (0 ..< 100).map { "m\($0)" }))
        _ = try talk.say("SADD few m7 x\r\nSET text 1\r\n")
        if command.hasPrefix("SUNION") { for number in 0 ..< 500 { _ = try talk.say("COPY many many\(number)\r\n") } }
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

    @Test(arguments: ["SMOVE from to m", "RENAME from to", "MSETNX to 1 other 2", "LMOVE list to LEFT LEFT"])
    func whatMovesSomethingIsRefusedAcrossSlots(command: String) throws {
        let talk = try Conversation()
        _ = try talk.say("SADD from m\r\nRPUSH list a\r\n")
        let heard = try talk.say(command + "\r\n")
        #expect(heard.hasPrefix("-CROSSSLOT") && heard.contains("{tag}") && heard.contains("databases 1 to 15"))
        #expect(talk.node.fake.requests.count == 2)
    }

    @Test(arguments: [
        ("MSET {t}a 1 {t}b 2", 1), ("MGET {t}a {t}b", 1), ("DEL {t}a {t}b", 1), ("MSET a 1 b 2", 2), ("MGET a b", 2),
    ])
    func withinASlotItIsOneRequest(command: String, requests: Int) throws {
        let talk = try Conversation()
        #expect(try !talk.say(command + "\r\n").hasPrefix("-"))
        #expect(talk.node.fake.requests.count == requests)
    }

    @Test func withoutOrderingItGoesKeyByKeyWithinASlotToo() throws {
        let talk = try Conversation()
        let heard = try talk.say("COTERIE.OPT ORDERED off\r\nMSET {t}a 1 {t}b 2\r\nMGET {t}a {t}b\r\nDEL {t}a {t}b\r\n")
        #expect(heard == "+OK\r\n+OK\r\n*2\r\n$1\r\n1\r\n$1\r\n2\r\n:2\r\n")
        #expect(talk.node.fake.requests.allSatisfy { $0.options.ordered == .off })
    }

    @Test func setsInPagesAreCombinedAcrossSlots() throws {
        let talk = try Conversation()
        _ = try talk.say(Conversation.command(["SADD", "a"] + (0 ..< 2_000).map { "\($0)" }))
        _ = try talk.say(Conversation.command(["SADD", "b"] + (1_000 ..< 3_000).map { "\($0)" }))
        #expect(try talk.say("SINTERCARD 2 a b\r\nSUNIONSTORE c a b\r\nSCARD c\r\n") == ":1000\r\n:3000\r\n:3000\r\n")
    }
}

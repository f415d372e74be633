// A write command is one request that decides at its minter, and keeps its place among the commands of its connection.

import CoterieCausality
import CoterieFakeNode
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct OrderedCommandTests {
    private static let plain = [
        "SET t v", "SET t v EX 9", "SETEX t 9 v", "PSETEX t 9 v", "MSET t v", "COTERIE.PUT t v",
    ]
    private static let ordered = [
        "SET t v NX", "SET t v XX EX 9", "SET t v GET", "SET t v NX GET", "SET t v KEEPTTL", "SETNX t v", "GETSET t v",
        "GETDEL t", "GETEX t EX 9", "APPEND t v", "SETRANGE t 1 v", "INCR t", "DECR t", "INCRBY t 2", "DECRBY t 2",
        "INCRBYFLOAT t 2", "DEL t", "UNLINK t", "EXPIRE t 9 NX", "PEXPIRE t 9", "EXPIREAT t 9", "PEXPIREAT t 9",
        "PERSIST t", "HSET h f 2", "HMSET h f 2", "HSETNX h f 2", "HDEL h f", "HINCRBY h f 1", "HINCRBYFLOAT h f 1",
        "SADD s c", "SREM s a", "SPOP s", "SPOP s 2", "ZADD z 2 m", "ZADD z GT CH 2 m", "ZADD z XX INCR 2 m",
        "ZINCRBY z inf m", "ZREM z m", "PFADD p a", "GETEX t", "SETRANGE t 1 \"\"",
        "COTERIE.PUT a v CONTEXT "
            + CausalContext(VersionVector(), of: Database.all[0].key(ByteBuffer(string: "a"))).text,
    ]
    /// These are ordered also where `ordered` is off.
    private static let alwaysOrdered = [
        "SMOVE s {s}d a", "SUNIONSTORE {s}d s", "PFMERGE p", "RPUSH l a", "RENAME t {t}2", "MSETNX n 1", "ZPOPMIN z",
    ]

    /// A connection to a node that has a key of each family.
    private func filled() throws -> Conversation {
        let talk = try Conversation()
        _ = try talk.say("SET t 1\r\nHSET h f 1\r\nSADD s a b\r\nZADD z 1 m\r\n")
        talk.node.fake.state.withLock { $0.requests = [] }
        return talk
    }

    @Test func everyWriteThatCanBePlainIsCovered() {
        let names = Set((Self.plain + Self.ordered).map { String($0.prefix { $0 != " " }) })
        let plain = DataCommand.all.filter { command in
            command.route(Arguments(Array(repeating: ByteBuffer(string: "1"), count: command.words.lowerBound))) != nil
        }
        #expect(names == Set(plain.map(\.name) + ["COTERIE.PUT"]))
    }

    @Test(arguments: plain + ordered) func aWriteIsOneRequestWhoseTraitsAgreeWithTheTable(line: String) throws {
        let talk = try filled()
        #expect(try !talk.say(line + "\r\n").hasPrefix("-"))
        let requests = talk.node.fake.requests
        guard requests.count == 1, case .update(let bytes, _, _) = requests[0].operation else {
            Issue.record("\(requests)")
            return
        }
        let isOrdered = Self.ordered.contains(line)
        let traits = RedisUnion.traits(of: try RedisOperation(decoding: bytes, as: "an operation"))
        #expect(traits.ordering == (isOrdered ? .ordered : .ownersOnly))
    }

    @Test(arguments: alwaysOrdered) func whatCannotMergeIsAlwaysOrdered(line: String) throws {
        let talk = try filled()
        #expect(try !talk.say("COTERIE.OPT ORDERED off\r\n\(line)\r\n").contains("-"))
        #expect(talk.node.fake.requests.map(\.options.ordered) == [.all])
    }

    @Test(arguments: [("SADD s new", ":1"), ("SCARD s", ":2000"), ("SISMEMBER s 7", ":1")])
    func soIsACommandThatComesToPages(line: String, answer: String) throws {
        let talk = try Conversation()
        _ = try talk.say(Conversation.command(["SADD", "s"] + (0 ..< 2_000).map { "\($0)" }))
        let other = try Conversation(ScriptedGateway(talk.node.fake))
        #expect(try other.say("COTERIE.OPT ORDERED off\r\n\(line)\r\n") == "+OK\r\n\(answer)\r\n")
        #expect(talk.node.fake.requests.suffix(2).map(\.options.ordered) == [.off, .all])
    }

    @Test func aKeyThatIsKnownToBeInPagesIsReadAtItsHolderAtOnce() throws {
        let talk = try Conversation()
        _ = try talk.say(Conversation.command(["SADD", "s"] + (0 ..< 2_000).map { "\($0)" }))
        _ = try talk.say("SCARD s\r\nSET s text\r\nGET s\r\nSTRLEN s\r\nSTRLEN s\r\n")
        #expect(talk.node.fake.requests.map { $0.options.procedure != nil }.prefix(2) == [true, true])
        #expect(talk.node.fake.requests.last?.options.procedure == nil)
    }

    @Test(arguments: ordered, [Failure.Outcome.notApplied, .unknown])
    func withoutAMajorityTheAnswerIsAnError(line: String, outcome: Failure.Outcome) throws {
        let talk = try filled()
        talk.node.fake.state.withLock { $0.nextFailure = Failure(.insufficientReplicas, "1 of 2", outcome: outcome) }
        let end = outcome == .unknown ? "may have been applied" : "was not applied"
        #expect(try talk.say(line + "\r\n") == "-NOREPLICAS 1 of 2 (the write \(end))\r\n")
    }

    @Test func anAdditionOfManyMembersIsOneRequest() throws {
        let talk = try Conversation()
        #expect(try talk.say(Conversation.command(["SADD", "s"] + (0 ..< 5_000).map { "\($0)" })) == ":5000\r\n")
        #expect(talk.node.fake.requests.count == 1)
    }

    /// The listener's clock says the opposite.
    @Test(
        arguments: [
            ("SETNX t v", ":0", ":1"), ("GETSET t v", "$1\r\n1", "$-1"), ("SET t v NX GET", "$1\r\n1", "$-1"),
            ("GETDEL t", "$1\r\n1", "$-1"), ("GETEX t PERSIST", "$1\r\n1", "$-1"), ("DEL t", ":1", ":0"),
            ("PERSIST t", ":1", ":0"), ("INCR t", ":2", ":1"), ("SREM s a", ":1", ":0"), ("SPOP s", "$1\r\na", "$-1"),
            ("ZADD z NX 2 m", ":0", ":1"), ("ZADD z CH 1 m", ":0", ":1"),
        ], [true, false])
    func theMinterJudgesWhetherAKeyHasExpired(_ row: (line: String, live: String, expired: String), isOver: Bool) throws
    {
        let talk = try Conversation()
        _ = try talk.say("SET t 1 PX 100\r\nSADD s a\r\nPEXPIRE s 100\r\nZADD z 1 m\r\nPEXPIRE z 100\r\n")
        talk.node.pass(milliseconds: isOver ? 50 : 150)
        talk.node.change { $0.minterAhead = isOver ? 100 : -100 }
        #expect(try talk.say(row.line + "\r\n") == (isOver ? row.expired : row.live) + "\r\n")
    }

    @Test func aTTLOfZeroRemovesTheKeyAtAMinterWhoseClockIsBehind() throws {
        let talk = try filled()
        talk.node.change { $0.minterAhead = -500 }
        #expect(try talk.say("EXPIRE t 0\r\nSETNX t v\r\n") == ":1\r\n:1\r\n")
    }

    @Test(arguments: ["SPOP s 3", "SREM s 7 8", "SADD s 7"]) func aLargeSetDoesNotTravel(line: String) throws {
        let talk = try Conversation()
        _ = try talk.say(Conversation.command(["SADD", "s"] + (0 ..< 2_000).map { "\($0)" }))
        let before = talk.node.returnedBytes
        #expect(try !talk.say(line + "\r\n").hasPrefix("-"))
        #expect(talk.node.returnedBytes - before < 500)
    }

    @Test(arguments: [
        ("CH 1 m 2 m 1 m", ":2", "1"), ("NX 5 n 6 n", ":1", "1"), ("LT CH 3 m 0 m -1 m 0 m", ":2", "-1"),
        ("XX 4 m 3 m 9 n", ":0", "3"), ("GT CH 1 m", ":0", "1"),
    ]) func scoresOfOneMemberApplyInTheirOrder(options: String, answer: String, score: String) throws {
        let heard = try filled().say("ZADD z \(options)\r\nZSCORE z m\r\n").split(separator: "\r\n")
        #expect([heard.first, heard.last] == [answer[...], score[...]])
    }

    /// How many requests are under way before the node has answered any.
    @Test(arguments: [
        ("SET a 1\r\nINCR a", 1), ("SET a 1 EX 9\r\nDEL b a", 1), ("INCR a\r\nSET a 1", 1), ("INCR a\r\nGET a", 1),
        ("INCR a\r\nINCR a", 1), ("SET a 1\r\nINCR b", 2), ("SET a 1\r\nSETEX a 9 2\r\nGET a", 3),
        ("COTERIE.OPT ORDERED off\r\nSET a 1\r\nINCR a", 2), ("SET a 1\r\nCOTERIE.OPT ORDERED all\r\nSET a 2", 1),
        ("COTERIE.OPT ORDERED off\r\nINCR a\r\nRESET\r\nINCR a", 1),
    ]) func anOrderedCommandWaitsForTheAnswerToAnEarlierWriteOfItsKey(lines: String, underWay: Int) throws {
        let talk = try Conversation()
        talk.node.change { $0.isHeld = true }
        _ = try talk.say(lines + "\r\n")
        #expect(talk.node.fake.requests.count == underWay)
        talk.node.change { $0.isHeld = false }
        #expect(try talk.say("PING\r\n").hasSuffix("+PONG\r\n"))
    }

    @Test func theReceiptHasThePositionAlsoOfAFailedCondition() throws {
        let talk = try Conversation()
        for (answer, position) in [("+OK", 1), ("$-1", 2)] {
            let heard = try talk.say("SET lock me NX\r\nCOTERIE.RECEIPT\r\n")
            #expect(heard.hasPrefix(answer) && heard.hasSuffix("ordered\r\n:1\r\n$8\r\nposition\r\n:\(position)\r\n"))
        }
    }
}

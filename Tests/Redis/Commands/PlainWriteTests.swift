// With ordering off a command is one change at one owner, and concurrent ones merge (docs/clients/redis.md, "Without ordering").

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct PlainWriteTests {
    /// What both owners hold; what each then does, the second a little later; a read; and its answer.
    @Test(arguments: [
        ["SET k 0", "SET k a", "SET k b", "GET k", "b"],
        ["HSET k f 0", "HSET k f a", "HSET k f b", "HGET k f", "b"],
        ["ZADD k 0 m", "ZADD k 2 m", "ZADD k 1 m", "ZSCORE k m", "1"],
        ["SET k 5", "INCR k", "DECRBY k 3", "GET k", "3"],
        ["SET k 5", "INCRBYFLOAT k 0.1", "INCRBYFLOAT k 0.2", "GET k", "5.3"],
        ["HSET k f 5", "HINCRBY k f 1", "HINCRBYFLOAT k f 0.5", "HGET k f", "6.5"],
        ["ZADD k 5 m", "ZINCRBY k 1 m", "ZADD k INCR 2 m", "ZSCORE k m", "8"],
        ["SET k 5", "INCR k", "DEL k", "GET k", "1"],
        ["SADD k m n", "SADD k m", "SREM k m", "SISMEMBER k m", "1"],
        ["HSET k f v g v", "HSET k f v", "HDEL k f", "HGET k f", "v"],
        ["ZADD k 1 m 1 n", "ZADD k 1 m", "ZREM k m", "ZSCORE k m", "1"],
        ["ZADD k 1 m 1 n", "ZADD k XX CH 1 m", "ZREM k m", "ZSCORE k m", "1"],
        ["PFADD k a b c", "PFADD k a", "DEL k", "PFCOUNT k", "1"],
        ["SET k v", "EXPIRE k 90", "EXPIRE k 50", "TTL k", "90"],
        ["SET k v EX 10", "PERSIST k", "EXPIRE k 50", "TTL k", "-1"],
        ["SET k v", "GETEX k PERSIST", "EXPIRE k 50", "TTL k", "-1"],
        ["SET k v", "SET k w", "EXPIRE k 50", "TTL k", "-1"],
        ["DEL k", "HSET k f v", "SADD k m", "TYPE k", "hash"],
    ])
    func concurrentWritesMerge(lines: [String]) throws {
        let (first, second) = (Owner(), Owner(member: 2))
        try first.runPlainly(lines[0])
        second.merge(from: first)
        first.pass(milliseconds: 1)
        second.pass(milliseconds: 2)
        #expect(try !first.runPlainly(lines[1]).isError)
        #expect(try !second.runPlainly(lines[2]).isError)
        first.merge(from: second)
        second.merge(from: first)
        #expect(try [first, second].map { try $0.run(lines[3]).line } == [lines[4], lines[4]])
    }

    /// Every command that has a route. None may need the holder, and each must do what the ordered one does.
    @Test func aPlainWriteIsOneChange() throws {
        let lines = [
            "SET s 1", "SET s 2 EX 9", "SET s 3 XX GET KEEPTTL", "SETNX s 4", "SETEX s 9 5", "PSETEX s 9000 6",
            "GETSET s 7",
            "MSET s 8", "APPEND s 0", "SETRANGE s 2 1", "INCR s", "DECR s", "INCRBY s 2", "DECRBY s 3",
            "INCRBYFLOAT s 0.5",
            "GETEX s EX 5", "PERSIST s", "EXPIRE s 9", "PEXPIRE s 9999 GT", "EXPIREAT s 2000", "PEXPIREAT s 1",
            "SETNX s 1",
            "GETDEL s", "HSET h a 1 b 2", "HMSET h c 3", "HSETNX h d 4", "HINCRBY h a 1", "HINCRBYFLOAT h b 0.5",
            "HDEL h a x",
            "DEL h", "SADD m a b", "SREM m a", "SPOP m", "ZADD z 1 a 2 b", "ZADD z GT CH 3 a 1 b", "ZADD z XX INCR 1 a",
            "ZINCRBY z 0.5 b", "ZINCRBY z 1e300 b", "ZREM z a", "UNLINK z", "PFADD p a", "PFADD p a",
        ]
        let (plain, ordered) = (Owner(), Owner())
        for line in lines {
            #expect(try plain.runPlainly(line) == ordered.run(line), "\(line)")
            let dumps = try [plain, ordered].map { try $0.perform(.dump, at: Arguments(line: line).text(1)).replies[1] }
            #expect(dumps[0] == dumps[1], "\(line)")
        }
        let routed = DataCommand.all.filter { $0.route(Arguments(line: "\($0.name) k 1 v")) != nil }
        #expect(Set(routed.map(\.name)) == Set(lines.map { Arguments(line: $0).text(0) }))
    }

    @Test(arguments: [
        ("SET k v", RedisOperation.Route.assignment), ("SET k v px 5", .assignment), ("SET k v KEEPTTL", .conditional),
        ("SET k v NX GET", .conditional), ("MSET k v", .assignment), ("MSET k v l w", .conditional),
        ("ZADD k 1 m", .addition), ("ZADD k CH 1 m", .conditional),
    ])
    func optionsChooseTheRoute(line: String, route: RedisOperation.Route) {
        let arguments = Arguments(line: line)
        #expect(DataCommand.named(arguments[0])?.route(arguments) == route)
    }

    @Test func aPlainIncrementAnswersWithTheScoreThatIsStored() throws {
        let owner = Owner()
        try owner.runPlainly("ZINCRBY k 0.1 m")
        #expect(try owner.runPlainly("ZINCRBY k 0.2 m") == owner.run("ZSCORE k m"))
    }

    @Test(arguments: ["SADD large a", "SREM large a", "RPUSH list a", "MSET a 1 b 2"])
    func whatIsMoreThanOneChangeNeedsTheHolder(line: String) throws {
        let owner = Owner()
        try owner.run(Paged.set.adding(0 ..< 300, to: "large"))
        let halt = #expect(throws: ProcedureHalt.self) { try owner.runPlainly(line) }
        #expect(halt.map { if case .needsHolder = $0 { true } else { false } } == true)
    }
}

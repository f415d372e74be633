// What holds for a procedure as a whole: watches, rights, slots, and commands over gathered values.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct ProcedureTests {
    let owner = Owner()

    private func perform(_ lines: String..., watching watched: [RedisPair] = []) throws -> ProcedureAnswer {
        try owner.perform(.commands(lines.map(Arguments.init(line:))), watching: watched)
    }

    private func watch(_ name: String) throws -> [RedisPair] {
        let name = ByteBuffer(string: name)
        guard case .bulk(let version) = try owner.perform(.versions([name])).replies[0] else { throw RESPError.syntax }
        return [RedisPair(name, version)]
    }

    @Test(arguments: [
        ("string", "SET string v", true), ("string", "GET string", false), ("string", "EXPIRE string 9", true),
        ("string", "DEL string", true), ("string", "GETEX string PERSIST", false), ("string", "SET other v", false),
        ("absent", "SET absent v", true), ("absent", "DEL absent", false), ("absent", "LPOP absent", false),
        ("large", "SADD large new", true), ("large", "SADD large 1-", false), ("large", "SREM large 1-", true),
        ("large", "SREM large absent", false), ("large", "RENAME large other", true),
        ("list", "LTRIM list 0 -1", false),
        ("list", "LSET list 0 a", true),
    ])
    func aWatchSeesChangesAndNothingElse(name: String, command: String, isChange: Bool) throws {
        _ = try perform("SET string v", "RPUSH list a b")
        try owner.run(Paged.set.adding(0 ..< 300, to: "large", length: 1))
        let watched = try watch(name)
        try owner.run(command)
        #expect(try perform("SET mark v", watching: watched).ending == (isChange ? .changed : .done))
        #expect(try owner.run("EXISTS mark") == .flag(!isChange))
    }

    @Test func aWatchSeesAnExpiryAndAKeyThatCameAndWent() throws {
        try owner.run("SET k v PX 5")
        let (expiring, absent) = (try watch("k"), try watch("absent"))
        _ = try perform("SET absent v", "DEL absent")
        #expect(try perform("PING", watching: absent).ending == .changed)
        #expect(try perform("PING", watching: expiring).ending == .done)
        owner.pass(milliseconds: 5)
        #expect(try perform("PING", watching: expiring).ending == .changed)
    }

    @Test(arguments: [false, true]) func aWatchOverlooksThatARemovedRankGoes(isWrittenMeanwhile: Bool) throws {
        let replica = ReplicaID(member: MemberNumber(2), incarnation: Incarnation(nonce: 1))
        let rank = RemovedRank(ValueRank(HybridTime(milliseconds: 5), of: Dot(replica, 1)), round: 1)
        var object = CausalObject()
        object.write(dot: Dot(replica, 2), payload: rank.payload, observed: VersionVector())
        owner.objects[owner.key("k")] = object
        let watched = try watch("k")
        object.write(dot: Dot(replica, 3), payload: nil, observed: object.context)
        owner.objects[owner.key("k")] = object
        if isWrittenMeanwhile { _ = try perform("SET k v", "DEL k") }
        #expect(try perform("PING", watching: watched).ending == (isWrittenMeanwhile ? .changed : .done))
    }

    @Test func anOrdinaryErrorLeavesTheOtherCommands() throws {
        let answer = try perform("SET k v", "LPUSH k a", "APPEND k w")
        #expect(answer.replies == [.ok, .error(.wrongType), .count(2)])
        #expect(try owner.run("GET k") == .string("vw"))
    }

    @Test(arguments: [
        ("GET secret", "NOPERM"), ("SET read v", "NOPERM"), ("COPY own read", "NOPERM"), ("GET own-far", "CROSSSLOT"),
    ])
    func aForbiddenKeyVoidsTheProcedure(command: String, prefix: String) throws {
        let (own, read) = (ByteBuffer(string: "own"), ByteBuffer(string: "read"))
        owner.rights = Procedure.Rights(readable: [own, read], writable: [own])
        owner.areTogether = { $1.key != ByteBuffer(string: "own-far") }
        let answer = try perform("SET own v", command)
        #expect(answer.ending == .failed)
        #expect(answer.replies.map { $0.line.hasPrefix(prefix) } == [true])
        let body = RedisProcedure(.commands([Arguments(line: command)])).canonicalBytes()
        let space = MemorySpace([:], owner.terms, .all, areTogether: owner.areTogether)
        #expect(try RedisRunner().run(Procedure(body, rights: owner.rights), isWrite: true, in: space).isVoid)
        #expect(try perform("COPY read own").replies == [.count(0)], "a source need only be readable")
    }

    @Test func newListsAndSortedSetsAreReadied() throws {
        _ = try perform("RPUSH old a b")
        let answer = try perform(
            "RPUSH old c", "LMOVE old new LEFT LEFT", "ZADD z 1 m", "SADD s m", "LPUSHX none a", "RENAME z y")
        #expect(answer.readied.map { String(buffer: $0) } == ["new", "z", "y"])
    }

    @Test(arguments: [
        ("SUNIONSTORE d a b", "3", RedisValue.Content.set(["x", "y", "z"].map { ByteBuffer(string: $0) })),
        ("SINTERSTORE d a absent", "0", .nothing),
        ("ZINTERSTORE d 2 a b", "1", .sortedSet([RedisScore(ByteBuffer(string: "y"), 2)])),
    ])
    func aCommandRunsOverGatheredValues(command: String, reply: String, stored: RedisValue.Content) throws {
        let given = [("a", ["x", "y"]), ("b", ["y", "z"])].map { name, members in
            (name: ByteBuffer(string: name), value: RedisValue(.set(members.map { ByteBuffer(string: $0) })))
        }
        let answer = try RedisRunner().run(
            Arguments(line: command), over: given, destination: ByteBuffer(string: "d"), owner.terms, seed: 0)
        #expect(answer.reply.line == reply)
        #expect(answer.result?.content == stored)
    }
}

// Scripts are known to all nodes. Two conversations with one fake node stand for two nodes: each has its own cache.

import CoterieAccess
import CoterieCausality
import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct ScriptTests {
    private let node = ScriptedGateway()
    private let source = "return redis.call('INCR', KEYS[1])"
    private var name: String { LuaEngine.name(of: ByteBuffer(string: source)) }
    private let day: Int64 = 86_400_000

    init() { node.fake.state.withLock { $0.scripts = { LuaEngine() } } }

    /// Through a node that has not seen the script.
    private func callElsewhere() throws -> RESPValue { try Conversation(node).value(of: "EVALSHA", name, "1", "k") }

    @Test func aLoadedScriptRunsEverywhereAndStays() throws {
        #expect(try callElsewhere().plainText.hasPrefix("NOSCRIPT"))
        #expect(try Conversation(node).value(of: "SCRIPT", "LOAD", source) == .string(name))
        #expect(try Conversation(node).value(of: "EVAL", source, "1", "k") == .integer(1))
        node.pass(milliseconds: 2 * day)
        #expect(try Conversation(node).value(of: "EVALSHA", name.uppercased(), "1", "k") == .integer(2))
        let other = String(repeating: "0", count: 40)
        #expect(
            try Conversation(node).value(of: "SCRIPT", "EXISTS", other, name, "x").items
                == [0, 1, 0].map { .integer($0) })
    }

    @Test func aScriptOfEvalExpiresUnlessItIsRenewed() throws {
        let client = try Conversation(node)
        try client.value(of: "EVAL", source, "1", "k")
        node.pass(milliseconds: day - 60_000)
        client.client.loop.scripts.script(named: name)?.renewal = .distantPast
        try client.value(of: "EVAL", source, "1", "k")
        node.pass(milliseconds: day - 60_000)
        #expect(try callElsewhere() == .integer(3))
        node.pass(milliseconds: 120_000)
        #expect(try callElsewhere().plainText.hasPrefix("NOSCRIPT"))
    }

    @Test func aKnownScriptCostsOneRequest() throws {
        let client = try Conversation(node)
        try client.value(of: "EVAL", source, "1", "k")
        let before = node.fake.requests.count
        #expect(try client.value(of: "EVAL", source, "1", "k") == .integer(2))
        #expect(try client.value(of: "EVALSHA", name, "1", "k") == .integer(3))
        #expect(node.fake.requests.count == before + 2)
    }

    @Test func aFailureOfTheStoreFailsAllButEval() throws {
        func fail() { node.fake.state.withLock { $0.nextFailure = Failure(.timeout, "timed out") } }
        fail()
        #expect(try Conversation(node).value(of: "EVAL", source, "1", "k") == .integer(1))
        fail()
        #expect(try callElsewhere().plainText.hasPrefix("NOREPLICAS"))
        fail()
        #expect(try Conversation(node).value(of: "SCRIPT", "LOAD", source).plainText.hasPrefix("NOREPLICAS"))
    }

    @Test func aSourceWithAnotherHashIsNotRun() throws {
        try Conversation(node).value(of: "SET", "forged", "return 666")
        node.fake.state.withLock { [name] state in
            state.objects[ObjectKey(type: "redis", bucket: "redis.scripts", key: name)] =
                state.objects[ObjectKey(type: "redis", bucket: "redis", key: "forged")]
        }
        #expect(try callElsewhere().plainText.hasPrefix("NOSCRIPT"))
    }

    @Test func aMalformedScriptIsNotStored() throws {
        let client = try Conversation(node)
        #expect(try client.value(of: "SCRIPT", "LOAD", "return (").plainText.hasPrefix("ERR Error compiling"))
        #expect(try client.value(of: "EVAL", "return (", "0").plainText.hasPrefix("ERR Error compiling"))
        #expect(node.fake.state.withLock { $0.objects.values.allSatisfy(\.siblings.isEmpty) })
    }

    @Test func aFlushEmptiesTheStoreAndAllCaches() throws {
        let (first, second) = (try Conversation(node), try Conversation(node))
        try first.value(of: "SCRIPT", "LOAD", source)
        #expect(try second.value(of: "FLUSHALL") == .ok)
        #expect(try callElsewhere() == .integer(1))
        #expect(try second.value(of: "SCRIPT", "FLUSH", "ASYNC") == .ok)
        #expect(try first.value(of: "EVALSHA", name, "1", "k").plainText.hasPrefix("NOSCRIPT"))
    }

    @Test func aTransactionResolvesItsScripts() throws {
        try Conversation(node).value(of: "SCRIPT", "LOAD", source)
        let client = try Conversation(node)
        _ = try client.say("MULTI\r\nEVALSHA \(name) 1 k\r\nEVALSHA \(name.dropLast())x 1 k\r\nEVALSHA \(name) 1 k\r\n")
        #expect(try client.value(of: "EXEC").items.map { $0.plainText.prefix(8) } == ["1", "NOSCRIPT", "2"])
    }

    @Test func shortCallsDoNotGrowWithoutBound() throws {
        var limits = Limits()
        limits.maxFrameBytes = 100_000
        let client = try Conversation(ScriptedGateway(limits: limits))
        let name = try client.value(of: "SCRIPT", "LOAD", String(repeating: " ", count: 40_000)).plainText
        _ = try client.say("MULTI\r\n" + String(repeating: "EVALSHA \(name) 0\r\n", count: 3))
        #expect(try client.value(of: "EXEC").plainText.hasPrefix("ERR the scripts have more than 100000 bytes"))
    }

    @Test func aScriptThatDeclaresNoWritesOnlyReads() throws {
        let answer = try Conversation(node).value(of: "EVAL", "#!lua flags=no-writes\n" + source, "1", "k")
        #expect(answer.plainText.contains("not allowed from read-only scripts"))
        #expect(node.fake.requests.last?.operation.isWrite == false)
    }

    @Test func aScriptIsToldItsReceiversAndAppliesOnce() throws {
        let (named, patterned, client) = (try Conversation(node), try Conversation(node), try Conversation(node))
        _ = try named.say("SUBSCRIBE c1 c2\r\n") + patterned.say("PSUBSCRIBE c*\r\n")
        let script = """
            local n = redis.call('INCR', KEYS[1])
            return {n, redis.call('PUBLISH', 'c1', n), redis.call('PUBLISH', 'x', n), redis.call('SPUBLISH', 'c1', n)}
            """
        #expect(try client.value(of: "EVAL", script, "1", "k").items == [1, 2, 0, 0].map { .integer($0) })
        #expect(try named.heard() == frame("message", "c1", "1"))
        // Only the run that knows the first count comes to the second channel.
        let chained = "return redis.call('PUBLISH', 'c' .. redis.call('PUBLISH', 'c1', 'm'), 'm')"
        #expect(try client.value(of: "EVAL", chained, "0") == .integer(2))
    }

    @Test func aScriptThatMayNotPublishAppliesNothing() async throws {
        let session = try await Persona.guest.loggedIn(with: Grant(.write, prefix: "k"))
        let client = try Conversation(node, as: session)
        let script = "redis.call('INCR', KEYS[1]) return redis.call('PUBLISH', ARGV[1], 'm')"
        #expect(try client.value(of: "EVAL", script, "1", "k", "secret").plainText.hasPrefix("NOPERM"))
        #expect(try client.value(of: "GET", "k") == .null)
        #expect(try client.value(of: "EVAL", script, "1", "k", "k:news") == .integer(0))
        #expect(try client.value(of: "GET", "k") == .string("1"))
    }

    @Test(arguments: [
        ("'info'", "not allowed from script: 'info' (a script runs at the owner"),
        ("'SELECT', 1", "not allowed from script: 'SELECT' ("), ("'SELECT', 0", "OK"),
        ("'XADD'", "'XADD' (there are no streams"),
        ("'nothing'", "Unknown Redis command called from script: 'nothing'"),
    ]) func aRefusalNamesTheCommandAndTheReason(words: String, answer: String) throws {
        #expect(try Conversation(node).say("EVAL \"return redis.call(\(words))\" 0\r\n").contains(answer))
    }

    @Test(arguments: [(2, "*3\r\n:1\r\n:0\r\n$1\r\n7\r\n"), (3, "*3\r\n#t\r\n#f\r\n(7\r\n")])
    func booleansAndBigNumbersHaveTheFormOfTheClientsVersion(version: Int, answer: String) throws {
        let script = "redis.setresp(3) return {true, false, {big_number = '7'}}"
        #expect(try Conversation(node).say("HELLO \(version)\r\nEVAL \"\(script)\" 0\r\n").hasSuffix(answer))
    }

    @Test func limitedUsersUseScriptsAndDoNotFlushThem() async throws {
        let guestSession = try await Persona.guest.loggedIn(with: Grant(.write, bucket: "redis.3", prefix: "k"))
        let readerSession = try await Persona.reader.loggedIn()
        let outsiderSession = try await Persona.outsider.loggedIn()
        let writer = try Conversation(node, as: guestSession)
        #expect(try writer.value(of: "SCRIPT", "LOAD", "return 7").plainText.count == 40)
        #expect(try writer.value(of: "SCRIPT", "FLUSH").plainText.hasPrefix("NOPERM"))
        let (reader, seven) = (
            try Conversation(node, as: readerSession), LuaEngine.name(of: ByteBuffer(string: "return 7"))
        )
        #expect(try reader.value(of: "EVALSHA_RO", seven, "0") == .integer(7))
        #expect(try reader.value(of: "SCRIPT", "LOAD", source).plainText.hasPrefix("NOPERM"))
        let outsider = try Conversation(node, as: outsiderSession)
        #expect(try outsider.value(of: "SCRIPT", "EXISTS", seven).plainText.hasPrefix("NOPERM"))
    }

    @Test func theCacheKeepsWhatIsUsedAndDropsTheRest() {
        var cache = RecentValues<Int, Int>(limit: 100_000)
        for key in 0 ..< 1_000 {
            cache.store(key, bytes: 1_000, for: key)
            _ = cache.find(0)
        }
        #expect([0, 900, 999].map { cache.find($0) } == [0, nil, 999])
    }
}

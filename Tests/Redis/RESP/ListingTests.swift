// SCAN's cursors, and flushes.

import CoterieAccess
import CoterieFakeNode
import CoterieRedisCommands
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct ListingTests {
    private let node = ScriptedGateway()
    private let names = (0 ..< 100).map { "a long prefix that all keys share:{\($0 % 3)}:\($0)" }

    private func connect(to database: Int, fills: Bool = false) throws -> Conversation {
        let client = try Conversation(node)
        try client.value(of: "SELECT", "\(database)")
        for name in fills ? names : [] { try client.value(of: "SET", name, "v") }
        return client
    }

    /// - Parameter client: is asked for each page's connection.
    private func scan(_ client: (_ page: Int) throws -> Conversation) throws -> [String] {
        var (cursor, found) = ("0", [String]())
        for page in 0 ..< 100 {
            let answer = try client(page).value(of: "SCAN", cursor, "COUNT", "7").items
            cursor = answer[0].plainText
            #expect(answer[1].items.count <= 7 && UInt64(cursor) ?? .max < 1 << 53)
            found += answer[1].items.map(\.plainText)
            if cursor == "0" { break }
        }
        return found.sorted()
    }

    @Test(arguments: [0, 1]) func aScanPagesThroughAnyNodes(_ database: Int) throws {
        let clients = [try connect(to: database, fills: true), try connect(to: database)]
        #expect(try scan { clients[$0 / 2 % 2] } == names.sorted())
    }

    @Test func aForgottenCursorRepeatsKeysAndMissesNone() throws {
        let (first, second) = (try connect(to: 1, fills: true), try connect(to: 1))
        node.fake.state.withLock { $0.receivers = [] }
        let found = try scan { $0 < 2 ? first : second }
        #expect(Set(found) == Set(names) && found.count == names.count + 14)
    }

    @Test(arguments: ["SCAN 0", "KEYS *", "DBSIZE", "RANDOMKEY", "FLUSHDB"])
    func aDatabaseOfOnePartitionAsksOnlyThat(_ command: String) throws {
        _ = try connect(to: 5, fills: true).say(command + "\r\n")
        #expect(node.fake.state.withLock { $0.listed.count } == 1)
    }

    @Test(arguments: [("DBSIZE", 1), ("KEYS *", 3), ("SCAN 0 COUNT 1000", 3)])
    func aSmallDatabaseTakesFewPages(_ command: String, most: Int) throws {
        _ = try connect(to: 0, fills: true).say(command + "\r\n")
        #expect(1 ... most ~= node.fake.state.withLock { $0.listed.count })
    }

    @Test func anyUnsignedNumberIsACursor() throws {
        let client = try Conversation(node)
        #expect(try client.value(of: "SCAN", "18446744073709551615") == .array([.string("0"), .array([])]))
        #expect(try client.value(of: "SCAN", "18446744073709551616").plainText == "ERR invalid cursor")
    }

    @Test func aFlushEmptiesItsDatabases() throws {
        let clients = try (0 ... 2).map { try connect(to: $0, fills: true) }
        func sizes() throws -> [String] { try clients.map { try $0.value(of: "DBSIZE").plainText } }
        #expect(try clients[1].value(of: "FLUSHDB", "NOW").plainText == "ERR syntax error")
        #expect(try clients[1].value(of: "FLUSHDB", "ASYNC") == .ok)
        #expect(try sizes() == ["100", "0", "100"])
        #expect(try clients[1].value(of: "FLUSHALL") == .ok)
        #expect(try sizes() == ["0", "0", "0"])
    }

    @Test func aFlushThatFailsSaysHowFarItCame() throws {
        let client = try connect(to: 1, fills: true)
        node.fake.state.withLock { $0.nextFailure = Failure(.timeout, "timed out") }
        let answer = try client.value(of: "FLUSHDB").plainText
        let left = try #require(Int(try client.value(of: "DBSIZE").plainText))
        #expect(answer.hasPrefix("NOREPLICAS") && answer.contains("not complete, and has removed \(100 - left) keys"))
    }

    @Test func aFlushOutlivesItsConnection() throws {
        let client = try connect(to: 0, fills: true)
        client.read("FLUSHDB\r\n")
        client.channel.embeddedEventLoop.run()
        client.channel.close(promise: nil)
        _ = try client.heard()
        #expect(try connect(to: 0).value(of: "DBSIZE") == .integer(0))
    }

    @Test func aFlushNeedsAllKeysOfItsDatabases() async throws {
        let guestSession = try await Persona.guest.loggedIn(
            with: Grant(.write, prefix: "a"), Grant(.write, bucket: "redis.1"))
        let client = try Conversation(node, as: guestSession)
        #expect(try client.value(of: "FLUSHDB").plainText.hasPrefix("NOPERM"))
        #expect(try client.say("SELECT 1\r\nFLUSHDB\r\nFLUSHALL\r\n").hasPrefix("+OK\r\n+OK\r\n-NOPERM"))
    }
}

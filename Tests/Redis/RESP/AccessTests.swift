// Every command against every role, and logging in.

import CoterieAccess
import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct AccessTests {
    /// The command with its required words: keys that begin with `k`, and 1 for all else.
    private func words(of command: Command) -> [String] {
        if command.name == "ACL" { return ["ACL", "WHOAMI"] }
        if command.name == "SCAN" { return ["SCAN", "0"] }
        var words = [command.name] + Array(repeating: "1", count: command.words.lowerBound - 1)
        if let counter = command.keys.counter, words.count == counter + 1 { words.append("1") }
        for place in keys(of: command, words) { words[place] = "k" }
        return words
    }

    private func keys(of command: Command, _ words: [String]) -> [Int] {
        command.keys.places(in: Arguments(words.map { ByteBuffer(string: $0) }))
    }

    private func refusal(of command: Command, for persona: Persona) -> String? {
        let listsKeys = ["SCAN", "KEYS", "RANDOMKEY", "DBSIZE", "FLUSHDB", "FLUSHALL"].contains(command.name)
        let usesChannel = command.publishes || ["SUBSCRIBE", "SSUBSCRIBE"].contains(command.name)
        switch persona {
        case .stranger: return ["QUIT", "RESET"].contains(command.name) ? nil : "-NOAUTH"
        case .guest, .monitor, .outsider: return command.keys != .none || listsKeys || usesChannel ? "-NOPERM" : nil
        case .reader: return command.isWrite || command.publishes ? "-NOPERM" : nil
        case .writer, .admin: return nil
        }
    }

    @Test(arguments: Persona.allCases) func everyCommandIsAllowedOrRefusedAsTheRoleSays(_ persona: Persona) async throws
    {
        let (control, node) = (try Persona.control(), ScriptedGateway())
        _ = try Conversation(node).say("SET ksecret secret\r\nSET k secret\r\n")
        // A login is checked on another thread, which these connections do not have. Real nodes test it.
        for command in Command.all where command.name != "AUTH" {
            node.fake.state.withLock { $0.requests = [] }
            let client = try Conversation(node, as: try await persona.session(at: control))
            var answer = try client.say(
                Conversation.command(words(of: command).map { command.name == "HELLO" && $0 == "1" ? "3" : $0 }))
            // A blocking command may have found nothing.
            client.channel.embeddedEventLoop.advanceTime(by: .seconds(1))
            answer += try client.heard()
            if let refusal = refusal(of: command, for: persona) {
                #expect(answer.hasPrefix(refusal) && !answer.contains("secret"), "\(command.name): \(answer)")
                #expect(node.fake.requests.isEmpty, "\(command.name)")
            } else {
                #expect(
                    !answer.isEmpty && !answer.hasPrefix("-NOAUTH") && !answer.hasPrefix("-NOPERM"),
                    "\(command.name): \(answer)")
            }
            // Whatever the table says of the command.
            if persona != .writer, persona != .admin { #expect(!node.fake.requests.contains { $0.operation.isWrite }) }
        }
    }

    private func client(with grants: Grant..., on node: ScriptedGateway) async throws -> Conversation {
        let control = try Persona.control()
        for grant in grants { try control.apply(.grant(grant), to: "guest") }
        return try Conversation(node, as: try await Persona.guest.session(at: control))
    }

    @Test(arguments: [
        "MSET app:1 a other b", "DEL app:set other", "SMOVE app:set other m", "SUNIONSTORE app:set other",
        "MGET app:1 other",
    ])
    func aCommandWithOneForbiddenKeyDoesNothing(_ command: String) async throws {
        let node = ScriptedGateway()
        let client = try await client(with: Grant(.write, prefix: "app:"), on: node)
        #expect(try client.say("SADD app:set m\r\n") == ":1\r\n")
        node.fake.state.withLock { $0.requests = [] }
        #expect(try client.say(command + "\r\n").hasPrefix("-NOPERM guest may not"))
        #expect(node.fake.requests.isEmpty)
    }

    @Test func aTransactionWithOneForbiddenKeyDoesNothing() async throws {
        let node = ScriptedGateway()
        let client = try await client(with: Grant(.write, prefix: "app:"), on: node)
        let heard = try client.say("SELECT 1\r\nMULTI\r\nSET app:1 a\r\nSET other b\r\nEXEC\r\n")
        #expect(heard.contains("-NOPERM") && heard.contains("-EXECABORT") && node.fake.requests.isEmpty)
    }

    @Test func aProcedureTakesTheUsersRightsAlong() async throws {
        let node = ScriptedGateway()
        let grants = (Grant(.write, prefix: "app:"), Grant(.read, bucket: "redis"), Grant(.write, bucket: "redis.1"))
        _ = try await client(with: grants.0, grants.1, grants.2, on: node).say("INCR app:n\r\n")
        let (all, own) = (ByteBuffer(), ByteBuffer(string: "app:"))
        let rights = try #require(node.fake.requests.last?.options.procedure?.rights)
        #expect(Set(rights.readable) == [own, all] && rights.writable == [own])
        // A native client that stated them itself would be refused.
        #expect(node.fake.requests.last.map { Action($0) } == .unknown)
    }

    @Test func sourcesNeedOnlyBeReadableAndListingsShowOnlyWhatIs() async throws {
        let node = ScriptedGateway()
        _ = try Conversation(node).say("SADD shared:a m\r\nSET secret x\r\n")
        let client = try await client(with: Grant(.write, prefix: "app:"), Grant(.read, prefix: "shared:"), on: node)
        #expect(
            try client.say("SUNIONSTORE app:copy shared:a\r\nDBSIZE\r\nKEYS s*\r\n")
                == ":1\r\n:2\r\n*1\r\n$8\r\nshared:a\r\n")
    }

    @Test func resetLogsOut() async throws {
        let client = try await client(on: ScriptedGateway())
        #expect(try client.say("ACL WHOAMI\r\nRESET\r\nPING\r\n").hasPrefix("$5\r\nguest\r\n+RESET\r\n-NOAUTH"))
    }

    @Test func aStrangerOpensNoTransaction() async throws {
        let client = try Conversation(as: try await Persona.stranger.session(at: Persona.control()))
        #expect(try client.say("MULTI\r\n").hasPrefix("-NOAUTH"))
        #expect(try client.say("HELLO 9\r\n").hasPrefix("-NOPROTO"))
    }

    @Test func aStrangersLongCommandIsRefusedBeforeItsEnd() async throws {
        let client = try Conversation(as: try await Persona.stranger.session(at: Persona.control()))
        #expect(
            try client.say("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1000000\r\n" + String(repeating: "x", count: 20_000))
                .hasPrefix("-NOAUTH"))
        #expect(!client.channel.isActive)
    }
}

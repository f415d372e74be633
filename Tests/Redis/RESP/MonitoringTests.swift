// What a node tells of itself, of its connections and of its commands.

import CoterieAccess
import CoterieFakeNode
import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct MonitoringTests {
    private let node = ScriptedGateway()

    @Test func infoCountsWhatClientsHaveDone() throws {
        let client = try Conversation(node)
        let lines =
            "SET a 1\r\nGET a\r\nGET b\r\nGET\r\nMGET a {a}x a\r\nHGET h f\r\nMULTI\r\nSTRLEN a\r\nEXEC\r\nLPUSH a x\r\n"
        _ = try client.say(lines)
        let info = try client.value(of: "INFO", "all").plainText
        let expected = [
            "keyspace_hits:4\r", "keyspace_misses:3\r", "total_error_replies:2\r", "errorstat_WRONGTYPE:count=1\r",
            "cmdstat_get:calls=2,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0\r",
            "cmdstat_lpush:calls=1,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=1\r",
            "total_net_input_bytes:\(lines.utf8.count + 23)\r", "blocked_clients:0\r", "used_cpu_user:",
        ]
        let fields = info.utf8.split(separator: UInt8(ascii: "\n"))
        #expect(expected.filter { field in !fields.contains { $0.starts(with: field.utf8) } } == [], "\(info)")
        #expect(try !client.value(of: "INFO").plainText.contains("cmdstat"))
    }

    private func slowCommands(_ client: Conversation) throws -> [[String]] {
        try client.value(of: "SLOWLOG", "GET", "-1").items.map { $0.items[3].items.map(\.plainText) }
    }

    @Test func theSlowLogHasOnlySlowCommands() throws {
        let client = try Conversation(node)
        try client.value(of: "SET", "fast", "1")
        node.change { $0.duration = .milliseconds(100) }
        try client.value(of: "GET", "slow")
        node.change { $0.isHeld = true }
        _ = try client.say("DBSIZE\r\n")
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(100))
        node.change { $0.isHeld = false }
        _ = try client.heard()
        #expect(try slowCommands(client) == [["DBSIZE"], ["GET", "slow"]])
    }

    @Test func theSlowLogIsBoundedAndHasNoPasswords() throws {
        let client = try Conversation(node) { $0.slowCommand = .zero }
        _ = try client.say(String(repeating: "PING\r\nnonsense\r\n", count: 200))
        _ = try client.say("AUTH default secret\r\nHELLO 2 AUTH default secret\r\nCONFIG SET requirepass secret\r\n")
        _ = try client.say("SADD \(String(repeating: "k", count: 200))\(String(repeating: " m", count: 40))\r\n")
        let commands = try slowCommands(client)
        #expect(commands.count == 128 && commands[1 ... 3] == [["CONFIG"], ["HELLO"], ["AUTH"]])
        #expect(commands[0][1].hasSuffix("k... (72 more bytes)") && commands[0][31...] == ["... (11 more arguments)"])
    }

    @Test func othersSlowCommandsNeedTheRoleMonitor() async throws {
        let writerSession = try await Persona.writer.loggedIn()
        let readerSession = try await Persona.reader.loggedIn()
        let monitorSession = try await Persona.monitor.loggedIn()
        let adminSession = try await Persona.admin.loggedIn()
        let first = try Conversation(node)
        node.change { $0.duration = .seconds(1) }
        let writer = try Conversation(node, beside: first, as: writerSession)
        try writer.value(of: "GET", "k")
        let reader = try Conversation(node, beside: first, as: readerSession)
        #expect(try reader.say("SLOWLOG LEN\r\nSLOWLOG RESET\r\n") == ":0\r\n+OK\r\n")
        #expect(try slowCommands(Conversation(node, beside: first, as: monitorSession)) == [["GET"]])
        #expect(try slowCommands(Conversation(node, beside: first, as: adminSession)) == [["GET", "k"]])
        #expect(try writer.say("SLOWLOG LEN\r\nSLOWLOG RESET\r\nSLOWLOG LEN\r\n") == ":1\r\n+OK\r\n:0\r\n")
    }

    @Test func othersConnectionsNeedTheRoleMonitor() async throws {
        let monitorSession = try await Persona.monitor.loggedIn()
        let writerSession = try await Persona.writer.loggedIn()
        let monitor = try Conversation(node, as: monitorSession)
        let writer = try Conversation(node, beside: monitor, as: writerSession)
        _ = try writer.say("CLIENT SETNAME w\r\nCLIENT SETINFO LIB-VER 1.2\r\nSELECT 3\r\n")
        #expect(
            try writer.value(of: "CLIENT", "SETINFO", "LIB-NAME", "a\nid=9").plainText.hasPrefix("ERR lib-name cannot"))
        let line =
            "id=7 addr=192.0.2.1:1 laddr= fd=-1 name=w age=0 idle=0 flags=N db=3 sub=0 psub=0 ssub=0 multi=-1 qbuf=0 "
            + "qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd=client|list "
            + "user=writer redir=-1 resp=2 lib-name= lib-ver=1.2\n"
        #expect(try writer.value(of: "CLIENT", "LIST") == .string(line))
        #expect(try monitor.value(of: "CLIENT", "LIST").plainText.contains(line))
        writer.channel.close(promise: nil)
        _ = try writer.heard()
        let own = try monitor.value(of: "CLIENT", "INFO").plainText.replacing("client|info", with: "client|list")
        #expect(try monitor.value(of: "CLIENT", "LIST") == .string(own))
    }

    @Test func keysAreCountedInTheBackgroundForThoseWhoMaySeeThem() async throws {
        let guestSession = try await Persona.guest.loggedIn(with: Grant(.write, prefix: "a"))
        let monitorSession = try await Persona.monitor.loggedIn()
        let client = try Conversation(node)
        _ = try client.say("SET a 1\r\nSET b 1\r\nSELECT 2\r\nSET c 1\r\nINFO server\r\n")
        _ = (1 ... 2).map { FakeReplica(MemberNumber($0), at: node) }
        let limited = try Conversation(node, beside: client, as: guestSession)
        try limited.value(of: "INFO")
        #expect(node.fake.state.withLock { $0.listed.isEmpty })
        let monitor = try Conversation(node, beside: client, as: monitorSession)
        #expect(try monitor.value(of: "INFO", "keyspace") == .string("# Keyspace\r\n"))
        node.fake.state.withLock { $0.listed = [] }
        #expect(
            try monitor.value(of: "INFO", "keyspace")
                == .string("# Keyspace\r\ndb0:keys=2,expires=0,avg_ttl=0\r\ndb2:keys=1,expires=1,avg_ttl=60000\r\n")
        )
        #expect(try limited.value(of: "INFO", "keyspace") == .string("# Keyspace\r\n"))
        #expect(node.fake.state.withLock { $0.listed.isEmpty })
    }

    @Test func infoAndConfigTellTheSettings() throws {
        let client = try Conversation(node) { ($0.port, $0.maxConnections, $0.idleTimeout) = (6001, 12, .seconds(30)) }
        let info = try client.value(of: "INFO", "ALL", "server").plainText
        for field in ["tcp_port:6001", "maxclients:12", "arch_bits:64", "loading:0", "redis_mode:standalone"] {
            #expect(info.contains("\r\n\(field)\r\n"))
        }
        #expect(
            try client.value(of: "CONFIG", "GET", "maxc*", "TIMEOUT").items.map(\.plainText) == [
                "maxclients", "12", "timeout", "30",
            ])
    }

    @Test(arguments: [
        ("GETKEYS MSET a 1 b 2", ["a", "b"]), ("GETKEYS ZUNIONSTORE d 2 a b WEIGHTS 1 2", ["d", "a", "b"]),
        ("GETKEYS EVAL s 0 x", []), ("LIST FILTERBY PATTERN FLUSH*", ["flushdb", "flushall"]),
        ("LIST FILTERBY ACLCAT transaction", ["multi", "exec", "discard", "watch", "unwatch"]),
        ("LIST FILTERBY MODULE m", []),
    ])
    func commandAnswersFromTheTable(_ question: String, _ names: [String]) throws {
        let answer = try Conversation(node).say("COMMAND \(question)\r\n")
        #expect(answer == String(buffer: Conversation.command(names)))
    }

    @Test func countedKeysAreMovable() throws {
        let row = try Conversation(node).value(of: "COMMAND", "INFO", "zunionstore").items[0].items
        #expect(row[2].items.map(\.plainText) == ["write", "movablekeys"])
        #expect(
            row[8].items.map { $0.items[1].items[0].plainText + " " + $0.items[5].items[1].plainText } == [
                "RW range", "RO keynum",
            ])
    }
}

// Real nodes under more than they can take at once: large values, connections, file descriptors.

import CoterieTestSupport
import CoterieHTTP
import CoterieRing
import Foundation
import NIOCore
import NIOPosix
import Testing

@testable import CoterieOperatingCommands

@Suite(.serialized) struct BackPressureTests {
    /// Together the values are many times what a client may hold, and a connection that has had small answers asks for all at once.
    @Test(arguments: [1, 3]) func aPipelineOfLargeValuesSlowsDownAndNothingFails(loops: Int) async throws {
        let settings = [
            "--durability", "os", "--limits-max-held-bytes", "16MiB", "--event-loops", "\(loops)",
        ]
        try await Scratch.withCluster(nodes: 5, settings) { scratch in
            let port = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            let keys = (0 ..< 200).map { "k\($0)" }
            // The machine that runs the tests may be slow, and time is not what is tested.
            let opening = ["COTERIE.OPT TIMEOUT 600000"] + Array(repeating: "PING", count: 2_000)
            func ask(_ commands: [String], lines: Int) async throws -> Set<String> {
                Set(try await askRedis(port, opening + commands, lines: opening.count + lines).dropFirst(opening.count))
            }
            #expect(try await ask(keys.map { "SETRANGE \($0) 299999 x" }, lines: keys.count) == [":300000"])
            #expect(try await ask(keys.map { "APPEND \($0) y" }, lines: keys.count) == [":300001"])
            #expect(try await ask(keys.map { "GETRANGE \($0) -2 -1" }, lines: 2 * keys.count) == ["$2", "xy"])
            #expect(try await ask(["EXISTS " + keys.joined(separator: " ")], lines: 1) == [":200"])
            for command in ["EXPIRE % 1000", "PERSIST %", "DEL %"] {
                #expect(try await ask(keys.map { command.replacing("%", with: $0) }, lines: keys.count) == [":1"])
            }
        }
    }

    @Test func aNodeWithTooFewFilesSaysSoAtItsStart() async throws {
        try await Scratch.killingNodes { scratch in
            let ran = try await up(in: scratch, files: 20)
            let log = scratch.read(".coterie/n1/log") + ran.errors
            #expect(ran.status != 0 && log.contains("raise 'ulimit -n'"), "\(log)")
        }
    }

    @Test func silentConnectionsAreRefusedAndTakeNoFileThatTheNodeNeeds() async throws {
        try await Scratch.killingNodes { scratch in
            let files = 250 + 3 * System.coreCount
            try #require(try await up(in: scratch, files: files).status == 0)
            let member = try scratch.cluster().members[0]
            var silent: [any Channel] = []
            for _ in 0 ..< files + 150 { silent.append(try await connect(member.peer.port)) }
            #expect(await eventually { silent.count { $0.isActive } < files / 4 })
            let port = LocalCluster.respPort(beside: member.peer)
            #expect(try await askRedis(port, ["INCR n"], lines: 1) == [":1"])

            for (port, refusal) in [
                (port, "-ERR max number of clients reached"), (member.http.port, "HTTP/1.1 503 Service Unavailable"),
            ] {
                for _ in 0 ..< files / 2 { silent.append(try await connect(port)) }
                #expect(try await askRedis(port, [], lines: 1).first == refusal)
            }
            for channel in silent { try? await channel.close() }
        }
    }

    private func up(in scratch: Scratch, files: Int) async throws -> Ran {
        let script = "ulimit -n \(files) && exec \"$0\" local up --nodes 1 --base-port 0 --detach"
        return try await Binary.start(["-c", script, Binary.path], in: scratch, of: "/bin/sh").end()
    }

    private func connect(_ port: Int) async throws -> any Channel {
        try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connect(host: "127.0.0.1", port: port)
            .get()
    }
}

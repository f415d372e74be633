// Redis' protocol against real nodes: what one of them was told the others know, and counts hold while one is killed.

import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieRing
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct RedisDoorTests {
    @Test func eachNodeServesAllKeysAndCountersLoseNothingWhileANodeIsAway() async throws {
        let base = try #require(PortCheck.freeBasePort(nodes: 3))
        let ports = (1 ... 3).map { base - 1_000 + $0 }
        try await Scratch.withCluster(base: base) { scratch in
            #expect(
                try await askRedis(ports[0], ["SET a 1", "SADD s x y", "GET a"], lines: 4) == ["+OK", ":2", "$1", "1"])
            #expect(try await askRedis(ports[1], ["GET a", "SCARD s", "DBSIZE"], lines: 4) == ["$1", "1", ":2", ":2"])
            var sum = 0
            for port in ports.map(RESPListener.Settings.usualClusterPort) {
                sum += Int(try await askRedis(port, ["DBSIZE"], lines: 1)[0].dropFirst()) ?? 0
            }
            #expect(sum == 2)
            #expect(
                try await askRedis(ports[0], ["SET a 2", "WAIT 2 0", "SADD s z", "WAITAOF 1 2 0"], lines: 6)
                    == ["+OK", ":2", ":1", "*2", ":1", ":2"])
            _ = try await askRedis(ports[2], Array(repeating: "INCR n", count: 50), lines: 50)
            #expect(try await Binary.run(["local", "kill", "n3"], in: scratch).status == 0)
            let counted = try await askRedis(ports[0], Array(repeating: "INCR n", count: 50), lines: 50)
            #expect(counted.last == ":100")
            #expect(try await askRedis(ports[0], ["SET a 3", "WAIT 2 100"], lines: 2) == ["+OK", ":1"])
            #expect(
                try await askRedis(ports[1], ["INCRBY n 5", "DEL a s", "EXISTS a s n"], lines: 3) == [
                    ":105", ":2", ":1",
                ])

            // What has ended goes by itself: two owners are left to do it.
            #expect(try await askRedis(ports[0], ["PSETEX short 10 x"], lines: 1) == ["+OK"])
            let deadline = ContinuousClock.now + .seconds(30)
            while try await endings(scratch) == 0, ContinuousClock.now < deadline { await pause(.milliseconds(100)) }
            #expect(try await endings(scratch) > 0)
        }
    }

    @Test func longPipelinesAreAnsweredWhileANodeHangs() async throws {
        try await Scratch.withCluster { scratch in
            let port = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            #expect(try await Binary.run(["local", "pause", "n2"], in: scratch).status == 0)
            let exists = "EXISTS " + (0 ..< 500).map { "k\($0)" }.joined(separator: " ")
            let answers = try await askRedis(port, Array(repeating: exists, count: 6), lines: 6)
            #expect(answers == Array(repeating: ":0", count: 6))
        }
    }

    /// How many keys n1 and n2 have removed because they had ended.
    private func endings(_ scratch: Scratch) async throws -> Int {
        let cluster = try scratch.cluster()
        var sum = 0
        for member in cluster.members.prefix(2) {
            sum += try await AdminClient.status(at: member.http, timeout: .seconds(5)).counters["endings"] ?? 0
        }
        return sum
    }
}

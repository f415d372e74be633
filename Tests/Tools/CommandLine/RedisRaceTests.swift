// Two clients at two real nodes send the same commands at the same moment. The answers must be those of one Redis.

import CoterieRing
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite struct RedisRaceTests {
    private static let rounds = 200

    @Test func eachRaceHasOneWinner() async throws {
        try await Scratch.withCluster { scratch in
            let ports = try scratch.cluster().members.map { LocalCluster.respPort(beside: $0.peer) }
            let filling = (0 ..< Self.rounds).map { "SADD set\($0) a b" }
            try #require(try await ask(ports[0], filling) == Array(repeating: ":2", count: Self.rounds))
            var wrong: [String] = []
            for round in 0 ..< Self.rounds {
                let commands = ["SET name\(round) v NX", "INCR number", "SPOP set\(round)", "APPEND text x"]
                async let first = ask(ports[round % 3], commands)
                async let second = ask(ports[(round + 1) % 3], commands)
                let answers = try await zip(first, second).map { Set([$0, $1]) }
                let counts: Set = [":\(2 * round + 1)", ":\(2 * round + 2)"]
                if answers != [["+OK", "$-1"], counts, ["a", "b"], counts] {
                    wrong.append("round \(round): \(answers)")
                }
            }
            #expect(wrong.isEmpty, "\(wrong.count) rounds were wrong, such as \(wrong.prefix(3))")
            let total = ":\(2 * Self.rounds)"
            #expect(try await ask(ports[2], ["INCRBY number 0", "STRLEN text"]) == [total, total])
        }
    }

    /// One line for each answer. A bulk string must have one byte.
    private func ask(_ port: Int, _ commands: [String]) async throws -> [String] {
        let lines = try await askRedis(port, commands + ["PING"], host: "127.0.0.1") { $0.hasSuffix("+PONG\r\n") }
        return lines.dropLast().filter { $0 != "$1" }
    }
}

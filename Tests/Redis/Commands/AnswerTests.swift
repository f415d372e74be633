// Answers that the comparison with Redis (Tests/Clients) leaves out or once found wrong.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct AnswerTests {
    /// Each command, and behind the arrow its answer.
    @Test(arguments: [
        ["SET a v NX NX -> OK", "SET a w EX 5 EX 9 -> OK", "TTL a -> 9", "SET a w EX 5 PX 9 -> ERR syntax error"],
        [
            "SET a v PXAT 2000500 -> OK", "EXPIRETIME a -> 2001", "PEXPIREAT a \(Int64.max) -> 1",
            "EXPIRETIME a -> 9223372036854776",
        ],
        ["ZADD z 1 a 2 b -> 2", "ZRANGE z 0 -1 LIMIT 0 -1 -> a b"],
        ["ZINCRBY z 1.23456789e-15 m -> 1.23456789e-15", "ZINCRBY z 9e18 n -> 9e+18", "ZINCRBY z 9e18 n -> 1.8e+19"],
        ["SET a v -> OK", "SMOVE absent a m -> 0", "COPY a b DB -1 -> ERR DB index is out of range"],
        ["SET a 0.1 -> OK", "INCRBYFLOAT a 0.2 -> 0.3", "INCRBYFLOAT a 1e30 -> ERR value is not a valid float"],
        ["BLPOP a b 0 -> nil", "BLMOVE a b LEFT LEFT 0 -> nil", "BZMPOP -1 1 a MIN -> ERR timeout is negative"],
    ])
    func commandsAnswer(steps: [String]) throws {
        let owner = Owner()
        for step in steps {
            let parts = step.split(separator: ">")
            #expect(try owner.run(String(parts[0].dropLast())).line == parts[1].dropFirst(), "\(step)")
        }
    }

    @Test func aHyperLogLogCanBeCopiedAsAString() throws {
        let owner = Owner()
        try owner.run("PFADD p a b c")
        guard case .bulk(let bytes) = try owner.run("GET p") else { throw RESPError.wrongType }
        #expect(try owner.run("STRLEN p") == .count(bytes.readableBytes))
        _ = try owner.perform(.commands([Arguments(Arguments(line: "SET q").words + [bytes])]))
        #expect(try owner.run("PFADD q d") == .count(1))
        #expect(try owner.run("PFCOUNT q") == .count(4))
    }

    @Test(arguments: [("redis", 0), ("redis.12", 12)]) func copyStaysInItsDatabase(bucket: String, number: Int) throws {
        let owner = Owner(bucket: bucket)
        try owner.run("SET a v")
        #expect(try owner.run("COPY a b DB 1").line.hasPrefix("ERR COPY to another database is not supported"))
        #expect(try owner.run("COPY a b DB \(number)") == .count(1))
    }

    @Test(
        arguments: [("BLPOP a b 0", nil), ("BRPOPLPUSH a b 1.5", 1_500), ("BLMPOP 0.0001 1 a LEFT", 1)]
            as [(String, Int64?)])
    func aTimeoutIsInMilliseconds(line: String, timeout: Int64?) throws {
        let arguments = Arguments(line: line)
        #expect(try DataCommand.checked(arguments).timeout(in: arguments) == timeout)
    }

    @Test(arguments: [
        (0.1, "0.10000000000000001"), (0x1p53, "9007199254740992"), (1e17, "1e+17"), (-1.5, "-1.5"), (0.0001, "0.0001"),
        (1e-5, "1.0000000000000001e-05"), (Double.leastNonzeroMagnitude, "4.9406564584124654e-324"),
        (1e23, "9.9999999999999992e+22"),
        (Double.greatestFiniteMagnitude, "1.7976931348623157e+308"), (-Double.infinity, "-inf"),
        (1_000_000_000_000_000.25, "1000000000000000.2"), (1_000_000_000_000_000.75, "1000000000000000.8"),
        (1e-14, "1e-14"),
    ])
    func aScorePrintsWithSeventeenDigits(score: Double, text: String) { #expect(score.redisText == text) }

    @Test func everyScoreIsReadBackAsItWas() {
        var random = SeededGenerator(seed: 1)
        for _ in 0 ..< 500 * seedsFactor {
            let score = Double(bitPattern: random.next())
            #expect(Double(redisText: ByteBuffer(string: score.redisText)) == (score.isNaN ? nil : score))
        }
    }
}

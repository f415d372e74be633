// How the load generator reads the answers of doors. That nodes understand what it says is tested with real ones (BenchTests).

import ArgumentParser
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct BenchDialectTests {
    @Test(arguments: [1, 2, 7, 1_000]) func redisAnswersAreReadInPiecesOfAnySize(_ size: Int) throws {
        let text =
            "+OK\r\n$5\r\n+a\r\nb\r\n$-1\r\n$0\r\n\r\n-TRYAGAIN busy\r\n"
            + "-NOREPLICAS 1 of 2 (the write may have been applied)\r\n$3\r\nab"
        #expect(
            try answers(RedisDialect.self, Array(text.utf8), in: size) == [
                .stored(), .found(values: 1), .found(values: 0), .found(values: 1),
                .failed(BenchFailure(code: "TRYAGAIN", message: "busy")),
                .failed(
                    BenchFailure(
                        code: "NOREPLICAS", message: "1 of 2 (the write may have been applied)", outcome: .unknown)),
            ])
    }

    @Test(arguments: [1, 3, 1_000]) func riakAnswersAreReadInPiecesOfAnySize(_ size: Int) throws {
        let message = "late (outcome unknown)"
        let stored: [UInt8] = [0, 0, 0, 1, 12]
        let notFound: [UInt8] = [0, 0, 0, 1, 10]
        // Two contents, and a vclock.
        let siblings: [UInt8] = [0, 0, 0, 12, 10, 0x0a, 2, 0x0a, 0, 0x0a, 2, 0x0a, 0, 0x12, 1, 9]
        let error: [UInt8] = [0, 0, 0, 27, 0, 0x0a, 22] + Array(message.utf8) + [0x10, 21]
        #expect(
            try answers(RiakDialect.self, stored + notFound + siblings + error, in: size) == [
                .stored(), .found(values: 0), .found(values: 2),
                .failed(BenchFailure(code: "timeout", message: message, outcome: .unknown)),
            ])
    }

    @Test func whatIsNoAnswerIsToldFromOne() {
        let http = Array("HTTP/1.1 400 Bad Request\r\n".utf8)
        for bytes in [http, Array("$x\r\n".utf8), Array("$\n".utf8), Array("$9223372036854775807\r\n".utf8)] {
            #expect(throws: ForeignAnswer.self) { try answers(RedisDialect.self, bytes, in: 100) }
        }
        for bytes in [http, [0, 0, 0, 1, 2], [0, 0, 0, 2, 10, 0x0a]] {
            #expect(throws: ForeignAnswer.self) { try answers(RiakDialect.self, bytes, in: 100) }
        }
    }

    private func answers<Spoken: Dialect>(_: Spoken.Type, _ bytes: [UInt8], in size: Int) throws -> [BenchAnswer]
    where Spoken.Inbound == ByteBuffer {
        let plan = try BenchPlan(BenchCommand.parse([]), KnownCluster(list: "h:1"))
        var dialect = Spoken(plan, at: plan.endpoints[0])
        var answers: [BenchAnswer] = []
        for start in stride(from: 0, to: bytes.count, by: size) {
            dialect.receive(ByteBuffer(bytes: bytes[start...].prefix(size)))
            while let answer = try dialect.nextAnswer() { answers.append(answer) }
        }
        return answers
    }
}

// The bytes of answers, where their numbers change in length.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct RESPValueTests {
    private func text(_ value: RESPValue, _ version: RESPVersion = .two) -> String {
        var bytes = ByteBuffer()
        bytes.write(value, version)
        return String(buffer: bytes)
    }

    @Test(arguments: [Int64.min, -10, -1, 0, 9, 10, 99, 100, .max])
    func aNumberIsWrittenWithAllItsDigits(number: Int64) {
        #expect(text(.integer(number)) == ":\(number)\r\n")
    }

    @Test(arguments: [0, 1, 9, 10, 100_000])
    func aStringFollowsItsLength(length: Int) {
        let value = String(repeating: "v", count: length)
        #expect(text(.string(value)) == "$\(length)\r\n\(value)\r\n")
    }

    @Test(arguments: [RESPVersion.two, .three])
    func aTableIsWrittenAndMeasuredAsItsPartsAre(version: RESPVersion) throws {
        let (name, value) = (ByteBuffer(repeating: 110, count: 100), ByteBuffer(repeating: 118, count: 300))
        let minter = ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 1))
        var object = CausalObject()
        let event = try RedisUnion.event(
            of: .fields([RedisPair(name, value)]), on: object, first: Dot(minter, 1),
            Occasion(minter: minter, now: WallTime(milliseconds: 1)))
        object.perform(try #require(event))
        let table = try RedisTable(of: .hash, in: object)
        let both: [RESPValue] = [.bulk(name), .bulk(value)]
        let forms: [TableAnswer.Form: RESPValue] = [
            .names: .array([both[0]]), .texts: .array([both[1]]), .pairs: .array(both), .set: .set([both[0]]),
            .map: .map(both),
        ]
        for (form, parts) in forms {
            let answer = RESPValue.table(TableAnswer(table: table, form: form, numbers: [0]))
            let written = text(answer, version)
            #expect(written == text(parts, version))
            #expect((written.utf8.count ... written.utf8.count + 72).contains(answer.length))
        }
    }
}

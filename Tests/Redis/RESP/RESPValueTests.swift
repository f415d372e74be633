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

    @Test func pairsAreFlatInTheSecondVersionAndNestedInTheThird() {
        let pairs = RESPValue.pairs([.string("a"), .double(1.5)])
        #expect(text(pairs) == "*2\r\n$1\r\na\r\n$3\r\n1.5\r\n")
        #expect(text(pairs, .three) == "*1\r\n*2\r\n$1\r\na\r\n,1.5\r\n")
    }

    @Test func aScriptsStatusCannotEndItsLine() {
        #expect(text(.simple("a\r\n+OK")) == "+a  +OK\r\n")
    }
}

// The bytes of answers, where their numbers change in length.

import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct RESPValueTests {
    private func text(_ value: RESPValue) -> String {
        var bytes = ByteBuffer()
        bytes.write(value, .two)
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
}

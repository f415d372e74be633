// CRC-32 as zlib has it, over any split of the bytes.

import CoteriePrimitives
import NIOCore
import Testing

@Suite struct ChecksumTests {
    @Test func theCheckValueOfTheStandard() {
        #expect(ByteBuffer(string: "123456789").crc32() == 0xcbf4_3926)
        #expect(ByteBuffer(string: "a").crc32() == 0xe8b7_be43)
        #expect(ByteBuffer().crc32() == 0)
    }

    @Test func itContinuesOverAnySplit() {
        let bytes = (0 ..< 50).map { UInt8(truncatingIfNeeded: $0 * 37) }
        let whole = bytes.withUnsafeBytes { crc32($0) }
        for cut in 0 ... bytes.count {
            let front = Array(bytes[..<cut]).withUnsafeBytes { crc32($0) }
            let both = Array(bytes[cut...]).withUnsafeBytes { crc32($0, continuing: front) }
            #expect(both == whole, "cut at \(cut)")
        }
    }

    @Test func noBytesChangeNothing() {
        let nowhere = UnsafeRawBufferPointer(start: nil, count: 0)
        #expect(crc32(nowhere) == 0)
        #expect(crc32(nowhere, continuing: 0xcbf4_3926) == 0xcbf4_3926)
    }

    @Test func onlyTheReadableBytesCount() {
        var buffer = ByteBuffer(string: "xx123456789")
        buffer.moveReaderIndex(forwardBy: 2)
        #expect(buffer.crc32() == 0xcbf4_3926)
    }

    /// The processor's way takes 16 bytes at a time, and from 64 on four times as many: each length, and each place in memory.
    @Test func everyLengthIsSummedUpAsThePolynomialSays() {
        var generator = SeededGenerator(seed: 32)
        let bytes = (0 ..< 420).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        bytes.withUnsafeBytes { bytes in
            for start in [0, 1, 7] {
                var remainder = ~UInt32(0xcbf4_3926)
                for end in start ... 400 {
                    let part = UnsafeRawBufferPointer(rebasing: bytes[start ..< end])
                    #expect(crc32(part, continuing: 0xcbf4_3926) == ~remainder, "\(start) ..< \(end)")
                    remainder ^= UInt32(bytes[end])
                    for _ in 0 ..< 8 { remainder = remainder >> 1 ^ (remainder & 1 == 1 ? 0xedb8_8320 : 0) }
                }
            }
        }
    }

    @Test func twoNumbersCountAsTheirBytes() {
        var generator = SeededGenerator(seed: 16)
        for count in 0 ... 150 {
            let (low, high, seed) = (generator.next(), generator.next(), UInt32(truncatingIfNeeded: generator.next()))
            let rest = (0 ..< count).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
            var whole = ByteBuffer()
            whole.writeMultipleIntegers(low, high, endianness: .little)
            whole.writeBytes(rest)
            let expected = whole.withUnsafeReadableBytes { crc32($0, continuing: seed) }
            #expect(rest.withUnsafeBytes { crc32(low, high, $0, continuing: seed) } == expected, "\(count) more bytes")
        }
    }
}

// Numbers are read eight bytes at a time: of every length, and wherever their message or its memory ends.

import CoteriePrimitives
import NIOCore
import Testing

struct ProtobufReaderTests {
    /// The least and the most of each length, and bits in turn.
    private static let numbers: [UInt64] = (0 ..< 64).flatMap { (bit: UInt64) -> [UInt64] in
        [1 << bit, 1 << bit - 1, 0xa5c3_96e1_7b4d_2f89 >> bit]
    }

    /// Field 1 with so many bytes, field 2 with these, and so many more, each of which would end a number.
    private func reader(of inner: some Collection<UInt8>, before: Int, behind: Int) throws -> ProtobufReader {
        var bytes = ByteBuffer()
        if before > 0 { bytes.writeField(1, bytes: ByteBuffer(repeating: 0xff, count: before)) }
        bytes.writeBytes([0x12, UInt8(inner.count)] + inner)
        bytes.writeRepeatingByte(0x01, count: behind)
        var outer = ProtobufReader(bytes)
        while try outer.next(), outer.field == 1 { try outer.skip() }
        return try outer.message()
    }

    private func field(_ field: Int, _ number: UInt64) -> [UInt8] {
        var bytes = ByteBuffer()
        bytes.writeVarint(UInt64(field) << 3)
        bytes.writeVarint(number)
        return Array(buffer: bytes)
    }

    @Test(arguments: [0, 1, 9], [0, 1, 9]) func aNumberIsWhatWasWritten(before: Int, behind: Int) throws {
        for number in Self.numbers {
            for name in [1, 15, 16] {
                var reader = try reader(of: field(name, number), before: before, behind: behind)
                #expect(try reader.next() && reader.field == name)
                #expect(try reader.varint() == number)
                #expect(try !reader.next())
            }
        }
    }

    @Test(arguments: [0, 1, 9], [0, 1, 9]) func oneThatIsCutIsRefused(before: Int, behind: Int) throws {
        for number in Self.numbers {
            let bytes = field(3, number)
            for count in 1 ..< bytes.count {
                var reader = try reader(of: bytes[..<count], before: before, behind: behind)
                #expect(throws: ProtobufError.truncated(field: 3)) { try reader.next() }
            }
        }
    }
}

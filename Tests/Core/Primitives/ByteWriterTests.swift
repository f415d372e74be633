// Raw memory is written and read within its bounds, and nobody who shares it notices.

import CoteriePrimitives
import NIOCore
import Testing

@Suite struct ByteWriterTests {
    @Test func itAppendsWhatWasWrittenAndNoMore() {
        var buffer = ByteBuffer(bytes: [9, 8])
        buffer.moveReaderIndex(forwardBy: 1)
        buffer.write(atMost: 100) {
            $0.integer(UInt16(0x0102))
            $0.integer(UInt16(0x0102), .little)
            $0.varint(300)
            $0.raw(ByteBuffer())
            $0.raw(ByteBuffer(bytes: [7]))
        }
        #expect(Array(buffer.readableBytesView) == [8, 1, 2, 2, 1, 0xac, 2, 7])
    }

    @Test func whoSharesTheMemoryKeepsItsBytes() throws {
        let whole = ByteBuffer(bytes: [1, 2, 3, 4])
        var part = try #require(whole.getSlice(at: 1, length: 2))
        part.moveWriterIndex(to: 1)
        part.write(atMost: 1) { $0.byte(9) }
        #expect(Array(part.readableBytesView) == [2, 9])
        #expect(Array(whole.readableBytesView) == [1, 2, 3, 4])
    }

    @Test func aReaderKeepsTheBytesThatItWasGiven() throws {
        var bytes = ByteBuffer(bytes: [0x08, 5])
        var reader = ProtobufReader(bytes)
        bytes.setInteger(UInt8(6), at: 1)
        #expect(try reader.next())
        #expect(try reader.varint() == 5)
    }

    /// A varint, eight bytes and a length, each cut off by the end of the inner message while the outer one goes on.
    @Test(arguments: [[0x08], [0x08, 0x80], [0x09, 1], [0x0a, 3, 1]] as [[UInt8]])
    func aNestedMessageEndsWhereItsLengthSays(inner: [UInt8]) throws {
        var bytes = ByteBuffer()
        bytes.writeField(1, bytes: ByteBuffer(bytes: inner))
        bytes.writeField(2, string: "more than enough")
        var outer = ProtobufReader(bytes)
        #expect(try outer.next())
        var inPlace = outer
        var nested = try outer.message()
        #expect(throws: ProtobufError.truncated(field: 1)) {
            while try nested.next() { try nested.skip() }
        }
        #expect(throws: ProtobufError.truncated(field: 1)) {
            try inPlace.message { (nested) throws(ProtobufError) in
                while try nested.next() { try nested.skip() }
            }
        }
        for var reader in [outer, inPlace] {
            #expect(try reader.next())
            #expect(try reader.string() == "more than enough")
        }
    }

    @Test func behindANestedMessageTheReaderGoesOnHoweverLittleOfItWasRead() throws {
        var reader = ProtobufReader(ByteBuffer(bytes: [0x1a, 4, 0x08, 1, 0x10, 2, 0x20, 9]))
        #expect(try reader.next())
        #expect(try reader.message { (nested) throws(ProtobufError) in try nested.next() ? nested.field : 0 } == 1)
        #expect(reader.field == 3)
        #expect(try reader.next())
        #expect(try (reader.field, reader.varint()) == (4, 9))
        #expect(try !reader.next())
    }

    /// Around each length at which its varint has a byte more.
    @Test(arguments: [0, 1, 127, 128, 129, 16_383, 16_384, 2_097_151, 2_097_152])
    func aNestedMessageHasItsLengthBeforeIt(length: Int) {
        let body = ByteBuffer(bytes: (0 ..< length).map { UInt8($0 % 251) })
        var expected = ByteBuffer()
        if length > 0 { expected.writeField(1, bytes: body) }
        expected.writeField(2, bytes: body)
        expected.writeField(3, varint: 7)
        let written = ByteBuffer(atMost: 60 + 2 * length) {
            $0.field(1) { $0.raw(body) }
            $0.present(2) { $0.raw(body) }
            $0.field(3, varint: 7)
        }
        #expect(written == expected)
    }
}

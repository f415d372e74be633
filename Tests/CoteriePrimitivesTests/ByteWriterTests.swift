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
        var nested = try outer.message()
        #expect(throws: ProtobufError.truncated(field: 1)) {
            while try nested.next() { try nested.skip() }
        }
        #expect(try outer.next())
        #expect(try outer.string() == "more than enough")
    }
}

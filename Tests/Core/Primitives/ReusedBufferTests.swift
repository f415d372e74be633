// Memory is used again, and nobody who holds bytes can tell.

import NIOCore
import Testing

@testable import CoteriePrimitives

@Suite struct ReusedBufferTests {
    @Test func whatIsHeldStaysAndHoldsLittle() throws {
        var (buffer, draws) = (ReusedBuffer(), SeededGenerator(seed: 1))
        var held: [(ByteBuffer, expected: ByteBuffer)] = []
        for step: UInt8 in 0 ... 255 {
            let size = [0, 1, 64, 65, 100, 128, 4_096, 4_097][draws.below(8)]
            let expected = ByteBuffer(repeating: step, count: size)
            let made = buffer.next(atMost: size) { $0.raw(expected) }
            try #require(made == expected && made.storageCapacity <= max(1, 2 * size - 1))
            try #require(buffer.last.capacity <= 4_096)
            if draws.chance(1, in: 2) { held.append((made.slice(), expected)) }
        }
        #expect(held.allSatisfy { $0.0 == $0.expected })
    }

    @Test func whatNobodyHoldsIsUsedAgain() {
        var buffer = ReusedBuffer()
        let places = [100, 128, 65].map { size in
            buffer.next(atMost: size) { $0.byte(1) }.withUnsafeReadableBytes { Int(bitPattern: $0.baseAddress) }
        }
        #expect(Set(places).count == 1)
    }
}

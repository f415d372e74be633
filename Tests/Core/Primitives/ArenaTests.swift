// Memory is used again, and nobody who holds bytes can tell.

import NIOCore
import Testing

@testable import CoteriePrimitives

@Suite struct ArenaTests {
    @Test func bytesThatWereHandedOutNeverChange() {
        var arena = Arena()
        var draws = SeededGenerator(seed: 1)
        var held: [(buffer: ByteBuffer, bytes: [UInt8])] = []
        for _ in 0 ..< 2_000 {
            let count = draws.below(20) == 0 ? draws.below(2 * Arena.longest) : draws.below(300)
            var bytes = [UInt8](repeating: UInt8(draws.below(256)), count: count)
            var buffer = arena.next(atMost: count + draws.below(50)) { out in bytes.withUnsafeBytes { out.raw($0) } }
            if draws.below(4) == 0 {
                // A holder may change its buffer, and no other notices.
                buffer.writeInteger(UInt8(7))
                bytes.append(7)
            }
            held.append((buffer, bytes))
            if draws.below(100) == 0 {
                #expect(held.allSatisfy { Array(buffer: $0.buffer) == $0.bytes })
                held.removeAll()
            }
        }
    }

    @Test func aBlockThatNobodyHoldsIsUsedAgain() {
        var arena = Arena()
        func start() -> UnsafeRawPointer? {
            arena.next(atMost: Arena.longest) { _ = $0.room(Arena.longest) }.withUnsafeReadableBytes(\.baseAddress)
        }
        let starts = (0 ..< 40).map { _ in start() }
        #expect(Set(starts).count == 4)
    }

    @Test func aDetachedBufferRetainsNoBlock() {
        var arena = Arena()
        let buffer = arena.next(atMost: 8) { $0.integer(UInt64(1)) }
        #expect(buffer.storageCapacity > 1_000 && buffer.detached.storageCapacity == 8)
    }
}

// An object that is read where it lies is what it would be if it were decoded.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@Suite struct SoleObjectTests {
    /// Whether the bytes were read in place.
    private func check(_ encoded: ByteBuffer) throws -> Bool {
        let decoded = try? CausalObject(decoding: encoded)
        let isSole = decoded.map { $0.siblings.count <= 1 && $0.liveDots.allSatisfy($0.context.lastDots.contains) }
        return try encoded.withUnsafeReadableBytes { raw in
            let sole = SoleObject(raw)
            try #require((sole != nil) == (isSole == true), "\(hex(encoded))")
            guard let sole, let decoded else { return false }
            #expect(sole.context == decoded.context && sole.dot == decoded.liveDots.first)
            #expect(ByteBuffer(copying: sole.payload) == decoded.siblings.first?.payload ?? ByteBuffer())
            #expect(ByteBuffer(atMost: sole.mostBytes) { sole.encode(into: &$0) } == encoded)
            return true
        }
    }

    @Test func ofAnyObjectAndAnyDamageToIt() throws {
        var random = SeededGenerator(seed: 1)
        var read = 0
        for _ in 0 ..< 300 {
            let encoded = random.object(over: [a, b, c], upTo: 2).encoded()
            if try check(encoded) { read += 1 }
            for place in 0 ..< encoded.readableBytes {
                var damaged = encoded
                damaged.setInteger(UInt8(random.pick([0, 1, 2, 0x7f, 0x80, 0xff])!), at: place)
                _ = try check(damaged)
                _ = try check(encoded.getSlice(at: 0, length: place)!)
            }
        }
        #expect(read > 50)
    }

    @Test func anAbsentKeyHasSeenNothing() {
        #expect(SoleObject(nil).map { $0.context.isEmpty && $0.dot == nil } == true)
    }
}

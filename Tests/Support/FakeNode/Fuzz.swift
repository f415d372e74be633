// Seeds and damage for tests that send what no client should. A test prints the seed that fails; COTERIE_SEED=n begins there,
// COTERIE_SEEDS=n goes on for n times as many.

import CoteriePrimitives
import CoterieTestSupport
import Foundation
import NIOCore

package enum Fuzz {
    /// The seeds of a test that takes `count` of them by itself.
    package static func seeds(_ count: Int) -> Range<UInt64> {
        let first = ProcessInfo.processInfo.environment["COTERIE_SEED"].flatMap { UInt64($0) } ?? 0
        return first ..< first + UInt64(count * seedsFactor)
    }
}

extension SeededGenerator {
    /// Some bytes replaced, removed, repeated, or the end cut off; often none.
    package mutating func damage(_ bytes: ByteBuffer) -> ByteBuffer {
        var raw = Array(bytes.readableBytesView)
        for _ in 0 ..< below(4) where !raw.isEmpty {
            let place = below(raw.count)
            switch below(5) {
            case 0: raw[place] = UInt8(below(256))
            case 1: raw[place] ^= 1 << UInt8(below(8))
            case 2: raw.remove(at: place)
            case 3: raw.insert(contentsOf: raw[place ..< min(raw.count, place + below(9))], at: below(raw.count))
            default: if chance(1, in: 4) { raw.removeSubrange(place...) }
            }
        }
        return ByteBuffer(bytes: raw)
    }

    /// The same bytes in pieces, as a network may bring them.
    package mutating func pieces(_ bytes: ByteBuffer) -> [ByteBuffer] {
        var (rest, pieces) = (bytes, [ByteBuffer]())
        while rest.readableBytes > 0 {
            let length = chance(1, in: 3) ? rest.readableBytes : 1 + below(rest.readableBytes)
            if let piece = rest.readSlice(length: length) { pieces.append(piece) }
        }
        return pieces
    }
}

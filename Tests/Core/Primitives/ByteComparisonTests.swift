// The order of keys.

import CoteriePrimitives
import Testing

@Suite struct ByteComparisonTests {
    @Test func bytesCompareAsUnsignedAndAPrefixComesFirst() {
        let samples: [[UInt8]] = [
            [], [0], [0, 0], [0, 255], [1], [127], [128], [255], [1, 2, 3, 4, 5, 6, 7, 8], [1, 2, 3, 4, 5, 6, 7, 8, 0],
            [1, 2, 3, 4, 5, 6, 7, 200, 0], [1, 2, 3, 4, 5, 6, 7, 9, 255], [255, 0, 0, 0, 0, 0, 0, 1],
        ]
        for a in samples {
            for b in samples {
                let order = a.withUnsafeBytes { a in b.withUnsafeBytes { compareBytes(a, $0) } }
                #expect((order < 0) == a.lexicographicallyPrecedes(b), "\(a) \(b)")
                #expect((order == 0) == (a == b), "\(a) \(b)")
                let common = a.withUnsafeBytes { a in b.withUnsafeBytes { commonPrefix(a, $0) } }
                let equal: [(UInt8, UInt8)] = zip(a, b).prefix { $0 == $1 }
                #expect(common == equal.count, "\(a) \(b)")
            }
        }
    }
}

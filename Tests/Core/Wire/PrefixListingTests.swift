// A listing by a prefix asks the owners for a range of keys, and keeps only the names that have the prefix.

import CoteriePrimitives
import CoterieRing
import NIOCore
import Testing

@testable import CoterieWire

@Suite struct PrefixListingTests {
    @Test(arguments: [([1], [2]), ([1, 0xff, 0xff], [2]), ([0xff, 0], [0xff, 1])] as [([UInt8], [UInt8])])
    func theRangeHoldsAllKeysOfThePrefix(prefix: [UInt8], end: [UInt8]) throws {
        let range = try #require(IndexRange(keysAround: ByteBuffer(bytes: prefix)))
        #expect(range.greatest == ByteBuffer(bytes: end))
        #expect([[], [0], [0xff, 0xff, 0xff]].allSatisfy { range.contains(ByteBuffer(bytes: prefix + $0)) })
    }

    @Test(arguments: [[], [0xff], [0xff, 0xff]] as [[UInt8]]) func aPrefixWithoutAnEndHasNoRange(prefix: [UInt8]) {
        #expect(IndexRange(keysAround: ByteBuffer(bytes: prefix)) == nil)
    }
}

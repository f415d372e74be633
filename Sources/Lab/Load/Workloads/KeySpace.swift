// Numbered keys, and how they are drawn.

import CoterieLab
import CoteriePrimitives
import NIOCore

/// The keys `k0`, `k1`, … of a bucket, with zeros that make the numbers equally long. A key is made when it is needed: that takes less
/// than to fetch it from a table, which is in no cache.
package struct KeySpace: RandomAccessCollection, Sendable {
    package let startIndex = 0
    package let endIndex: Int
    private let digits: Int
    private let prefix: ByteBuffer

    package init(count: Int, type: String, bucket: String) {
        endIndex = count
        digits = String(count - 1).count
        prefix = ObjectKey.bucketPrefix(type: ByteBuffer(string: type), bucket: ByteBuffer(string: bucket))
    }

    package subscript(number: Int) -> ObjectKey {
        withUnsafeTemporaryAllocation(byteCount: 32, alignment: 1) { name in
            name[0] = UInt8(ascii: "k")
            var rest = number
            for place in (1 ... digits).reversed() {
                name[place] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            }
            return ObjectKey(in: prefix, key: UnsafeRawBufferPointer(rebasing: name[...digits]))
        }
    }

    /// A further key of the same bucket.
    package func key(named name: String) -> ObjectKey { ObjectKey(in: prefix, key: ByteBuffer(string: name)) }
}

/// Draws the numbers of keys by their popularity.
package struct KeyChooser: Sendable {
    private let keys: Int
    private let zipfian: Zipfian?
    private let prefersLatest: Bool

    /// O(keys) unless the popularity is uniform. The default skew is YCSB's.
    package init(_ popularity: RequestMix.Popularity, keys: Int, theta: Double = 0.99) {
        self.keys = keys
        zipfian = popularity == .uniform ? nil : Zipfian(n: keys, theta: theta)
        prefersLatest = popularity == .latest
    }

    /// - Parameter count: the first keys and those that were inserted since. Only `latest` draws the inserted ones.
    package func draw(among count: Int, _ draws: inout SeededGenerator) -> Int {
        guard let rank = zipfian?.rank(draws.unit()) else { return draws.below(keys) }
        // The hot ranks are spread over the whole space, one to one.
        return prefersLatest ? count - 1 - rank : rank &* 2_654_435_761 % keys
    }
}

extension SeededGenerator {
    /// A number `0 ..< 1`, of 53 bits.
    package mutating func unit() -> Double { Double(next() >> 11) * 0x1p-53 }
}

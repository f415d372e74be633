// The entries of a large set or map are stored in the order of a hash of their names (docs/internals/types.md, "Sets and maps in pages").

import CoteriePrimitives
import NIOCore

/// Some of the hashes that names can have.
package struct HashRanges: Hashable, Sendable {
    /// All hashes are below this.
    package static let end: UInt32 = 1 << 30

    /// Ascending and disjoint; none is empty.
    package let ranges: [Range<UInt32>]

    /// The hash of an element, or of a field's name. Stored pages depend on it.
    package static func hash(of name: UnsafeRawBufferPointer) -> UInt32 {
        UInt32(stableHash(name, key: HashKey(0x7061_6765_7320_6f66, 0x6120_7365_7421)) >> 34)
    }

    package static let all = HashRanges(ranges: [0 ..< end])

    /// The hash under which the marks of a `KeyTTL` are stored.
    static let ofTTLMarks: UInt32 = 0

    var includingTTLMarks: HashRanges {
        contains(Self.ofTTLMarks) ? self : HashRanges(ranges: [Self.ofTTLMarks ..< Self.ofTTLMarks + 1] + ranges)
    }

    private init(ranges: [Range<UInt32>]) { self.ranges = ranges }

    package init(hashes: [UInt32]) {
        var ranges: [Range<UInt32>] = []
        for hash in hashes.count > 1 ? hashes.sorted() : hashes where hash < Self.end && ranges.last?.lowerBound != hash
        {
            ranges.append(hash ..< hash + 1)
        }
        self.ranges = ranges
    }

    package init(names: [ByteBuffer]) { self.init(hashes: names.map { $0.withUnsafeReadableBytes(Self.hash) }) }

    /// One of so many equal shares, counted from 1. Nil if there is no such share.
    package init?(page: Int, of pages: Int) {
        guard (1 ... Self.mostPages).contains(pages), (1 ... pages).contains(page) else { return nil }
        func bound(_ page: Int) -> UInt32 { UInt32(Int(Self.end) * page / pages) }
        ranges = [bound(page - 1) ..< bound(page)]
    }

    /// The same from a text such as `3/100`.
    package init?(page text: String) {
        let numbers = text.split(separator: "/", omittingEmptySubsequences: false).map { Int($0) }
        guard numbers.count == 2, let page = numbers[0], let pages = numbers[1] else { return nil }
        self.init(page: page, of: pages)
    }

    package static let mostPages = 1_000_000
    package static let pageForm = "PAGE/PAGES, such as 3/100, with PAGE from 1 to PAGES and at most \(mostPages) pages"

    /// From the start and the end of each range. Nil unless they ascend.
    package init?(bounds: [UInt32]) {
        guard bounds.count.isMultiple(of: 2), bounds.last ?? 0 <= Self.end,
            bounds.indices.dropFirst().allSatisfy({ Int(bounds[$0 - 1]) + $0 % 2 <= Int(bounds[$0]) })
        else { return nil }
        ranges = stride(from: 0, to: bounds.count, by: 2).map { bounds[$0] ..< bounds[$0 + 1] }
    }

    package var bounds: [UInt32] { ranges.flatMap { [$0.lowerBound, $0.upperBound] } }

    package func contains(_ hash: UInt32) -> Bool {
        let place = ranges.indices.partitionPoint { ranges[$0].upperBound <= hash }
        return place < ranges.count && ranges[place].lowerBound <= hash
    }
}

// From a key to the nodes that own it, by tables made once for each layout: nothing is hashed but the key, and nothing
// is allocated.

import CoteriePrimitives
import CoterieRing

/// A layout's preference lists as indexes of the machine's nodes.
struct Routes: Sendable {
    private let layout: Layout
    private let nodeOfMember: [MemberNumber: Int]
    /// A table for each n that was asked for, with the n owners of partition p at `p * n`; and where each begins.
    private var tables: [Int] = []
    private var starts: [Int?]

    init(_ layout: Layout, _ nodeOfMember: [MemberNumber: Int]) {
        self.layout = layout
        self.nodeOfMember = nodeOfMember
        starts = Array(repeating: nil, count: layout.replicas + 1)
    }

    /// The places of a key's owners, the preferred one first; nil where its bucket type is not known.
    mutating func owners(of key: borrowing ObjectKey) -> Range<Int>? {
        guard let type = layout.typeIndex(of: key) else { return nil }
        let n = layout.bucketTypes[type].n
        let first = (starts[n] ?? addTable(n)) + Int(layout.partition(for: key).rawValue) * n
        return first ..< first + n
    }

    /// The node at such a place.
    subscript(place: Int) -> Int { tables[place] }

    /// Returns where it begins.
    private mutating func addTable(_ n: Int) -> Int {
        let start = tables.count
        starts[n] = start
        for partition in layout.partitions {
            tables += layout.preferenceList(for: Group(partition: partition, n: UInt8(n))).primaries
                .compactMap { nodeOfMember[$0] }
        }
        return start
    }
}

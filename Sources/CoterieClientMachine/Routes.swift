// From a key to the nodes that own it, by tables made once for each layout: nothing is hashed but the key, and nothing
// is allocated.

import CoteriePrimitives
import CoterieRing

/// A layout's preference lists as indexes of the machine's nodes.
struct Routes: Sendable {
    private let layout: Layout
    private let nodeOfMember: [MemberNumber: Int]
    /// For each n that was asked for: the n owners of partition p at `p * n`.
    private var tables: [[Int]]

    init(_ layout: Layout, _ nodeOfMember: [MemberNumber: Int]) {
        self.layout = layout
        self.nodeOfMember = nodeOfMember
        tables = Array(repeating: [], count: layout.replicas + 1)
    }

    /// The owners of a key, the preferred one first; nil where its bucket type is not known.
    mutating func owners(of key: ObjectKey) -> ArraySlice<Int>? {
        guard let n = layout.typeIndex(of: key).map({ layout.bucketTypes[$0].n }) else { return nil }
        if tables[n].isEmpty { tables[n] = table(n) }
        let first = Int(layout.partition(for: key).rawValue) * n
        return tables[n][first ..< first + n]
    }

    private func table(_ n: Int) -> [Int] {
        layout.partitions.flatMap { partition in
            layout.preferenceList(for: Group(partition: partition, n: UInt8(n))).primaries
                .compactMap { nodeOfMember[$0] }
        }
    }
}

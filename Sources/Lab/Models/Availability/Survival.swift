// What is left when something is lost: not how likely, but whether.

import CoteriePrimitives
import CoterieRing

/// What may be lost at once.
public enum ToleratedLoss: String, Hashable, Sendable, CaseIterable {
    case nothing
    /// Any one member.
    case node
    /// Any two members.
    case twoNodes = "two-nodes"
    /// Any one zone, with all its members.
    case zone

    /// As it stands behind "the loss of".
    public var words: String {
        switch self {
        case .nothing: "nothing"
        case .node: "any one node"
        case .twoNodes: "any two nodes"
        case .zone: "any one zone"
        }
    }
}

/// How many replicas are up at least, whatever is lost of that kind.
public struct Survival: Hashable, Sendable {
    /// Of a key's n owners, in the worst case over all keys and losses.
    public let owners: Int
    /// Members of the cluster, in the worst case.
    public let members: Int

    /// Enumerates all losses. O(losses × partitions × n); two of a thousand members are half a million losses.
    public init(of layout: Layout, n: Int, after loss: ToleratedLoss) {
        let lost = Self.losses(loss, layout.members)
        members = layout.members.count - (lost.map(\.count).max() ?? 0)
        let owners = layout.partitions.map {
            layout.preferenceList(for: Group(partition: $0, n: UInt8(n))).primaries
        }
        self.owners = lost.reduce(n) { least, lost in
            owners.reduce(least) { min($0, $1.count { !lost.contains($0) }) }
        }
    }

    /// Whether every key can be read by `r` replicas.
    public func reads(r: Int) -> Bool { owners >= r }
    /// Whether every key can be written to `w` replicas.
    public func writes(w: Int, sloppy: Bool) -> Bool { (sloppy ? members : owners) >= w }

    static func losses(_ loss: ToleratedLoss, _ members: [Member]) -> [[MemberNumber]] {
        let numbers = members.map(\.number)
        switch loss {
        case .nothing: return [[]]
        case .node: return numbers.map { [$0] }
        // Of fewer than two, all that there are.
        case .twoNodes where numbers.count < 2: return [numbers]
        case .twoNodes:
            return numbers.indices.flatMap { one in numbers[..<one].map { [$0, numbers[one]] } }
        case .zone:
            let zones = members.map(\.zone).sorted()
            let names = zones.indices.filter { $0 == 0 || zones[$0 - 1] != zones[$0] }.map { zones[$0] }
            return names.map { name in members.filter { $0.zone == name }.map(\.number) }
        }
    }
}

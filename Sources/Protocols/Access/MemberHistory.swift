// Who has left the cluster. A certificate outlasts its member, and a layout does not tell a former member from a future one. So the
// nodes keep this record with the users, which every node saves, also one that joins later.

import CoteriePrimitives
import CoterieRing

/// The names of the present and the former members.
package struct MemberHistory: Codable, Hashable, Sendable {
    /// Of the layout that has last changed it.
    private var epoch: UInt64 = 0
    private var members: [String] = []
    /// With the epoch of the first layout in which each was found missing.
    private var departures: [String: UInt64] = [:]
    /// For a name that has left and asked to join again: when its newest certificate began. Nil while there is no such name.
    package private(set) var successors: [String: Int]?

    package init() {}

    /// A name that has joined again is not among them.
    package var formerMembers: Set<String> { Set(departures.keys) }

    /// Returns whether anything has changed.
    package mutating func follow(_ layout: Layout) -> Bool {
        let names = layout.members.map(\.name).sorted()
        guard layout.epoch.rawValue > epoch, names != members else { return false }
        for name in members { departures[name] = layout.epoch.rawValue }
        for name in names { departures[name] = nil }
        (epoch, members) = (layout.epoch.rawValue, names)
        return true
    }

    /// Returns whether anything has changed.
    package mutating func add(successors added: [String: Int]) -> Bool {
        let all = added.merging(successors ?? [:], uniquingKeysWith: max)
        guard all != successors ?? [:] else { return false }
        successors = all
        return true
    }

    /// Whether the holder of a node's certificate may have this layout. A member that leaves needs the version that leaves it out.
    package func shows(_ layout: Layout, to name: String) -> Bool {
        layout.member(named: name) != nil || members.contains(name) || departures[name] ?? 0 >= layout.epoch.rawValue
    }
}

// `/admin/lost/ordering`: the groups of a node in which ordered commands may have been lost.

/// What `GET` finds, and what `DELETE` has written off.
public struct LostOrdering: Codable, Hashable, Sendable {
    /// How many groups refuse ordered commands, because most of their owners had lost their state.
    public var suspendedGroups: Int

    public init(suspendedGroups: Int) { self.suspendedGroups = suspendedGroups }

    public static let path = "/admin/lost/ordering"
}

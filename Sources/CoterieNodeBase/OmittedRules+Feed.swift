// The rules of the change feed that the simulator's mutants leave out (docs/internals/change-feed.md).

extension OmittedRules {
    /// Tombstones of a watched bucket go as soon as any other.
    public static let keepingTombstonesForFeeds = OmittedRules(rawValue: 1 << 120)
    /// A page of changes is reported before a majority has it.
    public static let confirmingPages = OmittedRules(rawValue: 1 << 121)
    /// An owner answers for a cursor that is ahead of it.
    public static let coveringCursors = OmittedRules(rawValue: 1 << 122)
    /// A cursor of any age is resumed.
    public static let refusingOldCursors = OmittedRules(rawValue: 1 << 123)
}

// The rules of secondary indexes that tests switch off.

extension OmittedRules {
    /// A write leaves the index entries of the values that it replaces.
    public static let removingIndexEntries = OmittedRules(rawValue: 1 << 126)
    /// A write to a key that has index entries adds none.
    public static let addingIndexEntries = OmittedRules(rawValue: 1 << 127)
}

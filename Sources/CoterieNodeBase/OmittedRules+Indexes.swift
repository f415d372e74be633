// The rules of secondary indexes that tests switch off.

extension OmittedRules {
    /// No index entry is stored, and each query scans its bucket. Answers stay right.
    public static let indexEntries = OmittedRules(rawValue: 1 << 125)
    /// A write leaves the index entries of the values that it replaces.
    public static let removingIndexEntries = OmittedRules(rawValue: 1 << 126)
    /// A write to a key that has index entries adds none.
    public static let addingIndexEntries = OmittedRules(rawValue: 1 << 127)
}

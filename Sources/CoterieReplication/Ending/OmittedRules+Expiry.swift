// The mutants of expiry.

import CoterieTypes

extension OmittedRules {
    /// A TTL that was left without content applies to the next key of that name.
    public static let droppingOrphanedTTLs = OmittedRules(rawValue: 1 << 40)
    /// An addition outlives an expiry that has not seen it.
    public static let markingAdditions = OmittedRules(rawValue: 1 << 41)
    /// A node expires keys by its own clock before it has compared that with the others'.
    public static let agreeingOnTime = OmittedRules(rawValue: 1 << 42)
}

extension TypeRegistry {
    /// The same types, with that of Redis' keys as a mutant where one of its rules is omitted.
    func omitting(_ omitted: OmittedRules) -> TypeRegistry {
        var rules = ExpiryRules()
        rules.dropsOrphanedTTL = !omitted.contains(.droppingOrphanedTTLs)
        rules.marksAdditions = !omitted.contains(.markingAdditions)
        return rules == ExpiryRules() ? self : replacing(AnyReplicatedType(RedisUnion.self, keeping: rules))
    }
}

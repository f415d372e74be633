// Mutants of the rules for data directories that are swapped, damaged or restored from a copy.

extension OmittedRules {
    /// A node starts on the data directory of another member.
    public static let storeOwner = OmittedRules(rawValue: 1 << 52)
    /// Each lost record costs a new identity.
    public static let oneIdentityPerLoss = OmittedRules(rawValue: 1 << 53)
    /// Lost records come back only with reads and the scrub.
    public static let restoringLostRecords = OmittedRules(rawValue: 1 << 54)
    /// An old copy begins its rebuild in its old round, and so takes what another old copy still vouches for.
    public static let roundBeforeRebuild = OmittedRules(rawValue: 1 << 55)
    /// An old copy gives up its clocks, and with them the evidence of the deletes that it has seen.
    public static let clocksOfOldCopies = OmittedRules(rawValue: 1 << 56)
    /// An old copy drops its hints, also those that it has taken since it was restored.
    public static let hintsOfOldCopies = OmittedRules(rawValue: 1 << 57)
}

// Rules for changes of the members that tests leave out.

extension OmittedRules {
    /// Voters that have lost their votes together wait for each other, although all members are there.
    public static let regainingVotes = OmittedRules(rawValue: 1 << 58)
    /// A layout is forced after one survey, although a voter may have regained its vote during it.
    public static let secondSurvey = OmittedRules(rawValue: 1 << 59)
    /// A move goes on copying from an owner that is declared lost.
    public static let sourcesAfterLoss = OmittedRules(rawValue: 1 << 60)
}

// The rules on zones that tests switch off.

extension OmittedRules {
    /// Answers from other zones count towards a local quorum.
    public static let localCounting = OmittedRules(rawValue: 1 << 120)
    /// A forwarded write is counted in its minter's zone instead of its asker's.
    public static let askersZone = OmittedRules(rawValue: 1 << 121)
    /// Reads and forwarded writes choose among the owners without regard to zones.
    public static let preferringZone = OmittedRules(rawValue: 1 << 122)
}

// What an operator may set about background work.

import CoteriePrimitives

/// The rate limit of handovers, rebuilds and repairs. An operator may change it while the node runs.
public struct BackgroundRate: Hashable, Sendable {
    public var operationsPerSecond: Int
    public var bytesPerSecond: Int

    public init(operationsPerSecond: Int, bytesPerSecond: Int) {
        self.operationsPerSecond = operationsPerSecond
        self.bytesPerSecond = bytesPerSecond
    }
}

/// Configuration section `background`.
public struct BackgroundSettings: Hashable, Sendable {
    /// The records and bytes that background work may read or send each second, while requests are not slow. Both limits apply.
    public var operationsPerSecond = 50_000
    public var bytesPerSecond = 64 << 20
    /// Unused budget of up to this duration may be spent at once.
    public var burst = TimeSpan.milliseconds(50)
    /// The percentage of both limits that remains however slow requests are.
    public var leastPercent = 2
    /// Requests are slow if their latency exceeds this percentage of the baseline.
    public var slowPercent = 200

    public init() {}

    /// An upper bound that no node reaches, and with which the budget's arithmetic does not overflow.
    private static let most = 1 << 40

    /// Describes the first setting that is out of range, if any.
    public var problem: String? {
        if ![operationsPerSecond, bytesPerSecond].allSatisfy((1 ... Self.most).contains) {
            return "operationsPerSecond (\(operationsPerSecond)) and bytesPerSecond (\(bytesPerSecond)) of background "
                + "must be 1 to \(Self.most)"
        }
        if !(.milliseconds(1) ... .seconds(3_600)).contains(burst) {
            return "burst of background must be 1 ms to 1 h, not \(burst)"
        }
        if !(1 ... 100).contains(leastPercent) {
            return "leastPercent of background must be 1 to 100, not \(leastPercent)"
        }
        if slowPercent < 100 { return "slowPercent of background must be 100 or more, not \(slowPercent)" }
        return nil
    }
}

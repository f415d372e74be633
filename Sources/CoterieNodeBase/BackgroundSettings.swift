// What an operator may set about background work.

import CoteriePrimitives

/// What an operator may change while a node runs: handovers, rebuilds and repairs go so fast at most.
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
    /// What all background work of a node may cost a second, where the foreground does not suffer: records read or sent, and
    /// bytes of them. Whichever is reached first holds.
    public var operationsPerSecond = 50_000
    public var bytesPerSecond = 64 << 20
    /// So long may go unused and be caught up with at once.
    public var burst = TimeSpan.milliseconds(50)
    /// So much of both is left, in hundredths, however slow the foreground is.
    public var leastPercent = 2
    /// The foreground is slow where its latency is so many hundredths of what it is when it is calm.
    public var slowPercent = 200

    public init() {}

    /// No node does more, and nothing that is counted with it overflows.
    private static let most = 1 << 40

    /// Names the first setting that is out of range; nil where all are in it.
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

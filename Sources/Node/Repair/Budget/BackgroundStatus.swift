// The background part of a node's status: the rate, why it is reduced, what has used it, and what waits.

import CoteriePrimitives

/// The budget for background work as it is now.
public struct BackgroundStatus: Equatable, Sendable {
    /// One kind of work, since the node's start.
    public struct Kind: Equatable, Sendable {
        public var kind: BackgroundKind
        public var operations: Int
        public var bytes: Int
        /// How often the kind had to wait.
        public var waits: Int
        /// Other members' questions that wait now. `waitingFor` is the age of the oldest.
        public var waiting: Int
        public var waitingFor: TimeSpan?
    }

    /// The present rate, as a percentage of the setting.
    public var percent: Int
    public var operationsPerSecond: Int
    public var bytesPerSecond: Int
    /// For how long the rate has been reduced for slow requests; nil if it is not.
    public var yieldingFor: TimeSpan?
    /// The present and baseline 90th percentile of requests, in microseconds; nil until known.
    public var reads: (now: Int?, calm: Int?)
    public var writes: (now: Int?, calm: Int?)
    public var kinds: [Kind]

    public static func == (a: Self, b: Self) -> Bool {
        a.percent == b.percent && a.operationsPerSecond == b.operationsPerSecond
            && a.bytesPerSecond == b.bytesPerSecond && a.yieldingFor == b.yieldingFor && a.kinds == b.kinds
            && a.reads == b.reads && a.writes == b.writes
    }
}

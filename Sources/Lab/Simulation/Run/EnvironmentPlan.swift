// What a run's environment is like: network, disks, clocks, processors. Plain values, drawn from the seed by `RunPlan`
// or written by hand.

import CoteriePrimitives

/// The network between all processes.
public struct NetworkPlan: Hashable, Sendable {
    public var delay = DelayPlan(least: 50_000, spread: 100_000, tailPermille: 5, tail: 5_000_000)
    /// If any: what messages take instead, in nanoseconds, each as likely, on every link alike.
    public var drawnDelays: [Int64] = []
    /// Of each direction between two processes; 0: no limit.
    public var bytesPerSecond: Int64 = 0
    /// Within this time a side sees that its connection is broken.
    public var noticeWithin = TimeSpan.milliseconds(50)
    /// Within this time a side sees that the other end's machine has lost power.
    public var noticePowerLossWithin = TimeSpan.seconds(2)
    /// As `TransportSettings.patience`.
    public var patience = TimeSpan.milliseconds(20)
    /// As `TransportSettings.reconnectInitial` and `reconnectMax`.
    public var reconnectInitial = TimeSpan.milliseconds(10)
    public var reconnectMax = TimeSpan.milliseconds(250)
    /// As `TransportSettings.connectTimeout`.
    public var connectTimeout = TimeSpan.seconds(2)

    public init() {}
}

/// Every node's disk.
public struct DiskPlan: Hashable, Sendable {
    /// Of each piece of work.
    public var access = DelayPlan(least: 5_000, spread: 20_000)
    /// Of each fsync.
    public var fsync = DelayPlan(least: 100_000, spread: 400_000, tailPermille: 5, tail: 50_000_000)
    public var bytesPerSecond: Int64 = 500_000_000
    /// Of 1000 reads so many may not be answered from the page cache.
    public var blockingReads = 0
    /// How many reads at once; production has two.
    public var readers = 2
    /// Bytes, until the faults end; nil: any number.
    public var size: Int?
    /// False is a mutant: the store notices only when the disk is full.
    public var tellsFreeSpace = true

    public init() {}
}

/// Every process's clocks and processor.
public struct ProcessPlan: Hashable, Sendable {
    /// The wall clocks begin so far apart at most.
    public var skew = TimeSpan.milliseconds(50)
    /// All clocks run so many millionths wrong at most.
    public var drift: Int64 = 50
    /// What handling one input costs, in nanoseconds: inputs that come meanwhile share the next tick.
    public var inputCost: Int64 = 2_000
    /// So long after an input a node that has nothing to do begins its tick: inputs that come meanwhile share it.
    public var wake = TimeSpan.zero
    /// Nodes start within this time.
    public var startWithin = TimeSpan.milliseconds(20)

    public init() {}
}

/// Random changes of the layout.
public struct TransitionPlan: Hashable, Sendable {
    /// Between two looks of an operator at some node, on average; zero: the layout never changes.
    public var interval = TimeSpan.zero
    /// How many slots one transition moves, at most.
    public var moves = 4
    /// Of 1000 looks at a transition that goes on so many give it up.
    public var aborts = 20
    /// Of 1000 transitions so many change the members: one joins, leaves, takes another's place, or has another weight.
    public var memberChanges = 0
    /// Machines that are no members at first, and may join.
    public var newcomers = 0
    /// Bucket types that the first layout does not have, by name: they are created while requests for their keys come already.
    public var lateTypes: [String] = []
    /// Several disks are lost at the same time. Once, half of the members or more are gone for ever, and an operator goes on
    /// without them.
    public var hasDisasters = false

    public init() {}

    var isOn: Bool { interval > .zero }
    var changesMembers: Bool { memberChanges > 0 }
}

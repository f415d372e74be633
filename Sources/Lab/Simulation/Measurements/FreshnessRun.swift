// How often a read sees a write that was acknowledged a certain time before, found by production's code in virtual time. Every
// write has a key of its own that is read once, through another door, so that nothing but the write's own messages can have
// brought it there: no read repair, no hints; and anti-entropy rests.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import NIOCore

/// Many writes, each read once.
public struct FreshnessRun: Sendable {
    /// The reads of one time.
    public struct Point: Hashable, Sendable {
        public let after: TimeSpan
        public internal(set) var reads = 0
        public internal(set) var fresh = 0
    }

    /// What each message between nodes takes, in nanoseconds, each as likely. Not empty.
    public var delays: [Int64]
    /// N, and as many nodes: each is an owner of every key.
    public var n = 3
    public var r = Quorum.one
    public var w = Quorum.one
    /// Of each node; empty: all in one.
    public var zones: [String] = []
    /// What a message between zones takes more.
    public var zoneDelay = TimeSpan.zero
    /// As `TransportSettings.patience`.
    public var patience = TimeSpan.zero
    /// The nodes' settings.
    public static let settings = {
        var settings = ReplicationSettings()
        (settings.exchangeInterval, settings.scrubInterval) = (.seconds(3_600), .zero)
        return settings
    }()
    /// How long after the acknowledgement is read.
    public var times: [TimeSpan]
    /// Reads for each time.
    public var trials: Int
    /// Between two trials, so that no message waits behind one of the trial before on the same connection.
    public var pause = TimeSpan.milliseconds(200)

    public init(delays: [Int64], times: [TimeSpan], trials: Int) {
        precondition(!delays.isEmpty && !times.isEmpty && trials > 0, "a run has delays, times and trials")
        self.delays = delays
        self.times = times
        self.trials = trials
    }

    /// Runs it: in worlds of some hundred trials each, with seeds from `seed` on.
    public func run(seed: UInt64) throws(LayoutError) -> [Point] {
        var points = times.map { Point(after: $0) }
        let all = trials * times.count
        for (world, first) in stride(from: 0, to: all, by: Self.trialsOfWorld).enumerated() {
            let numbers = first ..< min(first + Self.trialsOfWorld, all)
            try run(numbers, seed: seed &+ UInt64(world), into: &points)
        }
        return points
    }

    /// So many trials run on one cluster.
    public static let trialsOfWorld = 500

    private func run(_ numbers: Range<Int>, seed: UInt64, into points: inout [Point]) throws(LayoutError) {
        let world = try World(plan(numbers, seed: seed))
        world.run { world.stage > .safety }
        for record in world.history.records where record.action == .get && record.outcome == .ok {
            guard let place = place(of: record.key) else { continue }
            points[place].reads += 1
            if record.reply?.siblings?.isEmpty == false { points[place].fresh += 1 }
        }
    }

    /// By its number a key belongs to a time.
    private func place(of key: ObjectKey) -> Int? {
        Int(String(buffer: key.key)).map { $0 % times.count }
    }

    private func plan(_ numbers: Range<Int>, seed: UInt64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.replicas, plan.partitions) = (n, n, 1)
        plan.network.drawnDelays = delays
        (plan.network.patience, plan.zones, plan.replication) = (patience, zones, Self.settings)
        plan.workload = .nobody
        plan.faults.atMost = 0
        // What the model leaves out takes next to nothing.
        plan.disk.access = DelayPlan(least: 1_000, spread: 0)
        plan.disk.fsync = DelayPlan(least: 1_000, spread: 0)
        plan.bounds.safety = .seconds(3_600)
        for one in zones.indices {
            for other in 0 ..< one where zones[other] != zones[one] {
                let ends = [one, other].map { ProcessName.member(MemberNumber(UInt32($0 + 1))) }
                let link = StepAction.slowLink(ends[0], ends[1], delay: zoneDelay, bytesPerSecond: 0, during: nil)
                plan.timeline.append(Step(link, at: Place(line: 1, column: 1)))
            }
        }
        var draws = SeededGenerator(seed: seed)
        for number in numbers {
            let key = ScenarioKey(key: "\(number)")
            for (verb, quorum) in [(DirectedRequest.Verb.put("v\(number)"), w), (.get, r)] {
                let door = ProcessName.member(MemberNumber(UInt32(1 + draws.below(n))))
                var request = DirectedRequest(verb, key, session: "trial", door: door)
                let isWrite = request.isWrite
                request.quorums = WorkloadPlan.Quorums(
                    r: isWrite ? nil : quorum, w: isWrite ? quorum : nil)
                request.timeout = .seconds(10)
                plan.timeline.append(
                    Step(
                        .request(request), at: Place(line: 1, column: 1),
                        time: .after(isWrite ? pause + zoneDelay * 2 : times[number % times.count])))
            }
        }
        return plan
    }
}

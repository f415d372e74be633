// Runs in which every bucket is watched, under a drawn plan's faults and changes of the layout. One more bucket gets writes with TTLs.
//
// What must hold:
//   - **A view that is built from the feed ends equal to the store.** A watcher that is told `cursor_too_old` begins a new view.
//   - **A key's events never go back**, whichever nodes answer.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// One seed of change feeds.
public struct FeedRun: Sendable {
    /// What came of it.
    public struct Result: Sendable {
        /// The run as the other checkers see it.
        public let report: RunReport
        /// How many changes the watchers got, and how often they had to begin anew.
        public let changes: Int
        public let restarts: Int
        /// What is wrong with the views, in words.
        public let violations: [String]
    }

    public var seed: UInt64
    public var omitted: OmittedRule?
    /// Whether the feed outlasts every pause of a watcher, and the five rounds that a tombstone rests anyway.
    var isLong = false
    /// The keys and writes of a long feed, but a short retention.
    var hasManyKeys = false

    /// For the watchers to catch up, once all owners hold the same.
    private static let drain = TimeSpan.seconds(120)

    public init(seed: UInt64, without omitted: OmittedRule? = nil) { (self.seed, self.omitted) = (seed, omitted) }

    public func run() throws(LayoutError) -> Result {
        let world = try World(isLong || hasManyKeys ? planOfManyKeys : plan)
        let watchers = Watchers(in: world, retainedRounds: isLong ? 100 : 3, SeededGenerator(seed: seed ^ 0x4665_6564))
        while world.step() { watchers.tend() }
        let report = world.report()
        if case .ok = report.verdict {
            world.enter(.converging)
            watchers.beginJudging()
            while !watchers.areEqual, world.now < world.stageBegan + Self.drain.nanoseconds, world.step() {
                watchers.tend()
            }
        }
        return Result(
            report: report, changes: watchers.changes, restarts: watchers.restarts, violations: watchers.violations)
    }

    /// Many keys, so that a delete is often a key's last write. With even seeds, blackouts take back what slow disks have not synced.
    private var planOfManyKeys: RunPlan {
        var plan = RunPlan(seed: seed)
        plan.use(.siblings)
        plan.bucketTypes.append(BucketType(name: Watchers.expiringType, n: plan.replicas, kind: .siblings))
        (plan.partitions, plan.awaitsRest, plan.replication.omitted) = (2, false, omitted)
        (plan.replication.roundInterval, plan.replication.exchangeInterval) = (.milliseconds(100), .milliseconds(20))
        (plan.workload.keysPerType, plan.workload.skewness, plan.workload.ordered) = (60, 0, .off)
        plan.workload.mix.keep([.blindPut, .blindDelete])
        (plan.workload.mix.blindDelete, plan.workload.thinkTime) = (15, .milliseconds(200))
        guard seed.isMultiple(of: 2) else { return plan }
        plan.disk.fsync = DelayPlan(least: 30_000_000, spread: 30_000_000)
        plan.faults.kinds = [.blackout]
        (plan.faults.interval, plan.faults.longest) = (.milliseconds(700), .milliseconds(50))
        return plan
    }

    /// The feed promises nothing once two owners of a key have lost it.
    private var plan: RunPlan {
        var plan = RunPlan(losingAtMostOneDisk: seed)
        plan.use(seed.isMultiple(of: 2) ? .siblings : [.lww, .set, .counter, .map][Int(seed / 2 % 4)])
        plan.bucketTypes.append(
            BucketType(name: Watchers.expiringType, n: plan.replicas, kind: seed % 4 < 2 ? .siblings : .set))
        plan.replication.omitted = omitted
        plan.replication.roundInterval = max(plan.replication.roundInterval, .milliseconds(50))
        // Keys with TTLs cannot be read while no majority of the clocks agrees.
        plan.process.skew = min(plan.process.skew, .milliseconds(100))
        plan.process.drift = min(plan.process.drift, 200)
        plan.faults.kinds.removeAll { $0 == .clockJump || $0 == .clockDrift }
        plan.awaitsRest = false
        return plan
    }
}

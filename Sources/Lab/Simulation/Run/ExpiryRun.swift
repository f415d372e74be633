// Runs in which keys expire, under partitions and restarts, often with one member's clock two hours wrong from its start.
//
// What must hold: **a key neither outlives nor inherits a TTL, and nothing is removed as expired before its time.** `ExpiryCase` says what
// that means for each key; the world's own time decides.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// One seed of keys with TTLs.
public struct ExpiryRun: Sendable {
    /// What came of it.
    public struct Result: Sendable {
        /// The run as the other checkers see it.
        public let report: RunReport
        /// How many keys were judged.
        public let judged: Int
        /// What is wrong with them, in words.
        public let violations: [String]
    }

    public var seed: UInt64
    public var ordered: OrderedMode
    public var omitted: OmittedRule?

    fileprivate static let bucketType = "expiring"

    /// - Parameter ordered: the property of the keys' bucket type.
    public init(seed: UInt64, ordered: OrderedMode, without omitted: OmittedRule? = nil) {
        (self.seed, self.ordered, self.omitted) = (seed, ordered, omitted)
    }

    public func run() throws(LayoutError) -> Result {
        var draws = SeededGenerator(seed: seed ^ 0x5454_4c73)
        let world = try World(plan(&draws))
        world.nodes[0].clock.jump(by: .seconds(Int64(draws.weighted([0: 1, 7_200: 2, -7_200: 1]))))
        var workload = ExpiryWorkload(in: world, draws)
        while world.step() { workload.tend() }
        let judged = workload.judged
        return Result(report: world.report(), judged: judged.count, violations: judged.compactMap { $0 })
    }

    /// Timers and limits are mostly the defaults, since the stories are told in real time.
    private func plan(_ draws: inout SeededGenerator) -> RunPlan {
        var plan = RunPlan(seed: seed)
        plan.nodes = draws.weighted([3: 2, 5: 1])
        plan.bucketTypes = [
            BucketType(name: BucketType.defaultName, n: plan.replicas, kind: .siblings),
            BucketType(
                name: Self.bucketType, n: plan.replicas, kind: .redis,
                properties: BucketProperties.standard.merging(overrides: BucketProperties(ordered: ordered))),
        ]
        // A request that nobody makes keeps the faults going until the stories are over.
        (plan.workload.clients, plan.workload.operations) = (0, 1)
        plan.replication.omitted = omitted
        plan.replication.largeObjectBytes = draws.weighted([1: 1, 4_096: 2])
        plan.replication.roundInterval = .milliseconds(500)
        plan.replication.exchangeInterval = .milliseconds(500)
        plan.faults.kinds = [.partition]
        for kind in [FaultKind.kill, .stop, .brokenConnection] where draws.chance(1, in: 2) {
            plan.faults.kinds.append(kind)
        }
        plan.faults.interval = .milliseconds(Int64(draws.weighted([200: 1, 500: 2])))
        plan.faults.longest = .seconds(8)
        plan.awaitsRest = false
        return plan
    }
}

/// Plays the stories of a run through nodes drawn at random.
private struct ExpiryWorkload {
    private let world: World
    private var draws: SeededGenerator
    private var cases: [ExpiryCase] = []
    /// The place of the first case's key among the world's.
    private let firstKey: Int
    private var calls: [(token: ReplyToken, index: Int)] = []
    private var nextLook: Int64 = 0

    init(in world: World, _ draws: SeededGenerator) {
        (self.world, self.draws, firstKey) = (world, draws, world.keys.count)
        world.asideReplies = [:]
        for number in 0 ..< 80 {
            let start = WallTime(milliseconds: ProcessClock.epoch + 500 + Int64(self.draws.below(8_000)))
            cases.append(ExpiryCase(start: start, &self.draws))
            world.keys.append(ObjectKey(type: ExpiryRun.bucketType, bucket: "b", key: "k\(number)"))
        }
    }

    /// What a right clock says.
    private var trueTime: WallTime { WallTime(milliseconds: ProcessClock.epoch + world.now / 1_000_000) }

    /// Takes answers, and begins the steps whose time has come. A step follows its predecessor at once, while owners may still lag.
    mutating func tend() {
        guard world.stage == .safety, world.asideReplies?.isEmpty == false || world.now >= nextLook else { return }
        nextLook = world.now + World.phaseStep
        let ended = calls.filter { world.doorCalls[$0.token] == nil }
        calls.removeAll { call in ended.contains { $0.token == call.token } }
        for call in ended { answered(call.index, world.asideReplies?.removeValue(forKey: call.token)) }
        for index in cases.indices { advance(index) }
        let passed = trueTime.milliseconds - ExpiryCase.margin
        if cases.allSatisfy({ $0.isOver && $0.deadline.milliseconds < passed }) { world.operationsLeft = 0 }
    }

    private mutating func advance(_ index: Int) {
        guard cases[index].pending == 0, !cases[index].isVoid, let step = cases[index].steps.first,
            step.notBefore <= trueTime
        else { return }
        cases[index].pending = step.operations.count
        let context = cases[index].context
        for (operation, needsMajority) in step.operations {
            guard let node = draws.pick(world.members.filter { $0.state != .down }) else {
                answered(index, nil)
                continue
            }
            let seen = step.followsEarlier && !context.isEmpty ? context : nil
            var request = ClientRequest(
                key: world.keys[firstKey + index],
                operation: .update(operation.canonicalBytes(), context: seen, id: nil))
            request.options.w = needsMajority ? .quorum : .one
            request.options.sloppy = false
            request.options.timeout = .seconds(1)
            // The answer then tells the whole context, which the next step's minter must have seen.
            request.options.returnBody = step.followsEarlier
            world.note("ask", node.index, "\(request.key): \(operation)")
            var asked: ReplyToken?
            world.callDoor(of: node, as: .aside(node: node.index)) { token in
                asked = token
                return .client(token, request)
            }
            if let asked { calls.append((asked, index)) }
        }
    }

    /// - Parameter reply: nil where the node is gone.
    private mutating func answered(_ index: Int, _ reply: ClientReply?) {
        var story = cases[index]
        switch reply?.result {
        case .stored(let context, _)?: story.context.merge(context)
        // The `DEL` came first.
        case .failed(let failure)? where story.story == .deleted && failure.unmet == .absent: break
        default: story.isVoid = true
        }
        if let latest = story.steps.first?.acknowledgedBy, trueTime > latest { story.isVoid = true }
        story.pending -= 1
        if story.pending == 0 { story.steps.removeFirst() }
        cases[index] = story
    }

    /// For each key whose story was told to its end, what is wrong with it once the replicas have converged.
    var judged: [String?] {
        var faults: [String?] = []
        for (index, story) in cases.enumerated() where world.isEqual && !story.isVoid && story.steps.isEmpty {
            guard let object = world.convergence?.found[firstKey + index] else { continue }
            faults.append(story.fault(in: object, at: trueTime).map { "\(world.keys[firstKey + index]): \($0)" })
        }
        return faults
    }
}

extension PlantedBug {
    static let ofExpiry: [PlantedBug] = [
        PlantedBug("inheritedTTL", expiringWithout: .droppingOrphanedTTLs, within: 10),
        PlantedBug("outlivedTTL", expiringWithout: .markingAdditions, within: 60),
        PlantedBug("trustedClock", expiringWithout: .agreeingOnTime, within: 60),
    ]
}

// Redis keys with TTLs, often with one member's clock two hours wrong from its start.
//
// What must hold: **a key neither outlives nor inherits a TTL, and nothing is removed as expired before its time.** `ExpiryCase` says what
// that means for each key; the world's own time decides.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// The workload `expiry`.
final class Expiry: Workload {
    /// Its property `ordered` is off in half of the runs.
    static let typeName = "expiring"

    private unowned let world: World
    private let keys: [ObjectKey]
    private var draws: SeededGenerator
    private var cases: [ExpiryCase] = []
    private var clockError = TimeSpan.zero

    init(in world: World) {
        (self.world, draws) = (world, world.plan.generator(for: .expiry))
        keys = (0 ..< world.plan.sides[.expiry, default: 0]).map {
            ObjectKey(type: Self.typeName, bucket: "b", key: "k\($0)")
        }
        for key in keys { world.keys.add(key) }
        // The right clocks must stay a majority.
        guard world.plan.nodes >= 3, !world.plan.transitions.hasDisasters else { return }
        clockError = .seconds(Int64(draws.weighted([0: 1, 7_200: 2, -7_200: 1])))
        world.nodes[0].clock.jump(by: clockError)
    }

    func start() {
        cases = keys.map { _ in
            let start = world.trueTime.milliseconds + Int64(draws.below(100 * keys.count))
            return ExpiryCase(start: WallTime(milliseconds: start), &draws)
        }
        tick()
    }

    var isDone: Bool { cases.allSatisfy { $0.isOver && isPast($0) } }

    func stop() { if world.plan.transitions.changesMembers { world.nodes[0].clock.jump(by: clockError * -1) } }

    /// Until the deadlines of a run that was cut short have passed.
    func recover() -> Bool { cases.allSatisfy(isPast) }

    private func isPast(_ story: ExpiryCase) -> Bool {
        story.deadline.milliseconds + ExpiryCase.margin < world.trueTime.milliseconds
    }

    private func tick() {
        guard world.stage == .safety else { return }
        for index in cases.indices { advance(index) }
        if !cases.allSatisfy(\.isOver) { world.after(World.stageStep) { [self] in tick() } }
    }

    /// Begins a story's next step if its time has come. A step follows its predecessor at once, while owners may still lag.
    private func advance(_ index: Int) {
        guard world.stage == .safety, cases[index].pending == 0, !cases[index].isVoid,
            let step = cases[index].steps.first,
            step.notBefore <= world.trueTime
        else { return }
        (cases[index].pending, cases[index].isVoid) = (step.operations.count, isSomeClockLate)
        let seen = step.followsEarlier && !cases[index].context.isEmpty ? cases[index].context : nil
        for (operation, needsMajority) in step.operations {
            var request = ClientRequest(
                key: keys[index], operation: .update(operation.canonicalBytes(), context: seen, id: nil))
            (request.options.w, request.options.sloppy) = (needsMajority ? .quorum : .one, false)
            // The answer then tells the whole context, which the next step's minter must have seen.
            (request.options.timeout, request.options.returnBody) = (.seconds(1), step.followsEarlier)
            let node = world.pickNode(&draws) ?? world.members[0]
            world.note("ask", at: node.index, "\(request.key): \(operation)")
            node.ask(request) { [self, request] answer in
                world.note("answer", at: node.index, "\(request.key): \(answer.line)")
                answered(
                    index, answer,
                    isAssured: world.assurance(of: request, answer) >= (needsMajority ? .majority : .kept))
            }
        }
    }

    /// A node whose messages were held up takes the others' clocks to be behind, and follows them. Deadlines then come late there.
    private var isSomeClockLate: Bool {
        world.members.contains { node in
            guard let time = node.machine?.clocks.time(at: node.time) else { return false }
            return (ExpiryCase.margin / 2 ..< 3_600_000).contains(world.trueTime.milliseconds - time.milliseconds)
        }
    }

    private func answered(_ index: Int, _ answer: Answer, isAssured: Bool) {
        var story = cases[index]
        switch answer.reply?.result {
        case .stored(let context, _)? where isAssured: story.context.merge(context)
        // The `DEL` came first.
        case .failed(let failure)? where story.story == .deleted && failure.unmet == .absent: break
        default: story.isVoid = true
        }
        if isSomeClockLate || story.steps.first?.acknowledgedBy.map({ world.trueTime > $0 }) == true {
            story.isVoid = true
        }
        story.pending -= 1
        if story.pending == 0 { story.steps.removeFirst() }
        cases[index] = story
        world.after(0) { [self] in advance(index) }
    }

    func check() -> [Violation] {
        var found: [Violation] = []
        for (key, story) in zip(keys, cases) where world.settling.isEqual && !story.isVoid && story.steps.isEmpty {
            guard let object = world.settling.found[world.keys.add(key)] else { continue }
            world.probes.reach(.storyChecked)
            if let fault = story.fault(in: object, at: world.trueTime) {
                found.append(Violation(.expiry, key: key, fault))
            }
        }
        let isOrdered = world.layouts.first.bucketType(named: Self.typeName)?.properties.ordered != .off
        return OrderingLimits.excusing(found, in: world) { _ in isOrdered }
    }
}

// An owner is cut off and takes a write. The others then acknowledge another write of the key, which is deleted or expires. The cut heals.
//
// What must hold for `lww`, registers and Redis' strings: **a value that has lost to an acknowledged one is never shown by a majority read,
// also after the winner is gone.**

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `lateWrites`.
final class LateWrites: Workload {
    private final class Story {
        let key: ObjectKey
        let kind: TypeKind
        /// Of the cut-off owner's value.
        var loser: ValueRank?
        /// Whether a majority has acknowledged a value of a higher rank.
        var hasLost = false

        init(_ key: ObjectKey, _ kind: TypeKind) { (self.key, self.kind) = (key, kind) }
    }

    /// Each has a bucket type of its name.
    static let kinds = [TypeKind.lww, .register, .redis]
    private static let (old, new) = (ByteBuffer(string: "the old value"), ByteBuffer(string: "the new value"))

    private unowned let world: World
    private let stories: [Story]
    private var draws: SeededGenerator
    private var violations: [Violation] = []
    private(set) var isDone = false

    init(in world: World) {
        (self.world, draws) = (world, world.plan.generator(for: .lateWrites))
        stories = (0 ..< world.plan.sides[.lateWrites, default: 0]).map { number in
            let kind = Self.kinds[number % Self.kinds.count]
            return Story(ObjectKey(type: kind.rawValue, bucket: "late", key: "k\(number)"), kind)
        }
        for story in stories { world.keys.add(story.key) }
    }

    func start() {
        world.after(Int64(draws.below(Int(world.plan.faults.span.nanoseconds)))) { [self] in
            guard world.stage == .safety, let node = world.pickNode(&draws) else { return isDone = true }
            let others = world.members.filter { $0 !== node }.map { ProcessName.member($0.number) }
            let cut = Fault.partition(
                [.member(node.number)], others, breaks: draws.chance(2, in: 3), during: .seconds(5))
            if !world.plan.faults.kinds.isEmpty { world.faults.perform(cut) }
            var left = stories.count
            for story in stories {
                tell(story, cuttingOff: node) { [self] in
                    left -= 1
                    guard left == 0 else { return }
                    // Keys are swept at whole seconds.
                    world.after(Int64(draws.below(1_500_000_000))) { [self] in
                        world.faults.end { $0 == cut }
                        read(times: 4)
                    }
                }
            }
        }
    }

    private func tell(_ story: Story, cuttingOff node: SimulatedNode, then: @escaping () -> Void) {
        var old = assigning(Self.old, story, ttl: nil)
        (old.options.w, old.options.timeout) = (draws.chance(1, in: 2) ? .one : .quorum, .milliseconds(200))
        node.ask(old) { [self] _ in
            let held = world.keys.number(of: story.key).map { world.keys.object($0, at: node) }
            story.loser = held.flatMap { rank(of: Self.old, in: $0, story) }
            guard world.stage == .safety, let other = draws.pick(world.members.filter { $0 !== node }) else {
                return then()
            }
            let expires = draws.chance(1, in: 3)
            let new = assigning(Self.new, story, ttl: expires ? .milliseconds(100) : nil)
            other.ask(new) { [self] answer in
                guard case .stored(let context, let object?)? = answer.reply?.result else { return then() }
                if let loser = story.loser, !loser.dot.replica.isOrdered,
                    let winner = rank(of: Self.new, in: object, story)
                {
                    story.hasLost = loser < winner && world.assurance(of: new, answer) == .majority
                }
                guard !expires else { return then() }
                let removal: CoterieWire.Operation =
                    story.kind == .redis
                    ? .update(RedisOperation.remove.canonicalBytes(), context: nil, id: nil)
                    : .delete(context: draws.chance(1, in: 2) ? context : nil, condition: nil)
                other.ask(ClientRequest(key: story.key, operation: removal)) { _ in then() }
            }
        }
    }

    private func assigning(_ value: ByteBuffer, _ story: Story, ttl: TimeSpan?) -> ClientRequest {
        var request = ClientRequest(key: story.key, operation: .put(Content(value), context: nil, condition: nil))
        (request.options.returnBody, request.options.sloppy) = (value == Self.new, false)
        if story.kind == .redis {
            let end = ttl.map { WallTime(milliseconds: world.trueTime.milliseconds + $0.milliseconds) }
            let assignment = RedisOperation.assign(value, end.map { .until($0) } ?? .forEver)
            request.operation = .update(assignment.canonicalBytes(), context: nil, id: nil)
            return request
        }
        if story.kind == .register { request.operation = .update(value.canonicalBytes(), context: nil, id: nil) }
        request.options.ttl = ttl.map { .after($0) }
        return request
    }

    private func rank(of value: ByteBuffer, in object: CausalObject, _ story: Story) -> ValueRank? {
        object.siblings.first { $0.payload.readableBytesView.firstRange(of: value.readableBytesView) != nil }.flatMap {
            sibling in
            story.kind.rule.ranked?.rank(ofValue: sibling.payload).map { ValueRank($0, of: sibling.dot) }
        }
    }

    private func read(times: Int) {
        guard times > 0, world.stage == .safety else { return isDone = true }
        for story in stories where story.hasLost {
            var request = ClientRequest(key: story.key, operation: .get)
            (request.options.r, request.options.sloppy) = (.quorum, false)
            world.pickNode(&draws)?.ask(request) { [self] answer in
                if case .object(let object)? = answer.reply?.result { check(object, story, "a majority read") }
            }
        }
        world.after(Int64(draws.below(200_000_000))) { [self] in read(times: times - 1) }
    }

    private func check(_ object: CausalObject, _ story: Story, _ reader: String) {
        let shown: ByteBuffer? =
            switch story.kind {
            case .lww: LastWriterWins.latest(in: object).flatMap { try? Content(decoding: $0.payload).value }
            case .register: try? ReplicatedRegister.value(of: object)
            default: try? RedisState(object).text(of: .string)
            }
        guard shown == Self.old else { return world.probes.reach(.lateWriteHidden) }
        violations.append(Violation(.ranks, key: story.key, "\(reader) shows a value that had lost: \(object)"))
    }

    func check() -> [Violation] {
        for story in stories where story.hasLost && world.settling.isEqual {
            if let object = world.keys.number(of: story.key).flatMap({ world.settling.found[$0] }) {
                check(object, story, "the last read")
            }
        }
        return violations
    }
}

// What a cluster costs that does nothing, by its size: what the members say to each other at rest, and what it takes until all
// know a new layout. Production's nodes in virtual time, so that a thousand of them fit into one process.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

/// Messages of one kind.
public struct SentMessages: Hashable, Sendable {
    public internal(set) var messages = 0
    public internal(set) var bytes = 0

    public init() {}

    mutating func add(bytes length: Int) {
        messages += 1
        bytes += length
    }

    public static func + (a: Self, b: Self) -> Self {
        var sum = a
        sum.messages += b.messages
        sum.bytes += b.bytes
        return sum
    }
}

/// One cluster of a certain size, without any load.
public final class GrowthRun {
    /// What a change of the layout took.
    public struct Change: Sendable {
        /// Until every member acted on the new version.
        public var known: TimeSpan
        /// Until the slot that it moved had a new owner, and every member knew that.
        public var over: TimeSpan
        public var traffic: [MessageKind: SentMessages]
    }

    private let world: World

    /// Brings the cluster up.
    ///
    /// - Parameters:
    ///   - nodes: 4 or more, so that a slot has somewhere to go.
    ///   - partitions: of the ring.
    /// - Throws: `LayoutError` where such a cluster cannot be.
    public init(nodes: Int, partitions: Int, seed: UInt64 = 1) throws(LayoutError) {
        precondition(nodes >= 4, "\(nodes) nodes: a slot has nowhere to go")
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.replicas, plan.partitions) = (nodes, 3, partitions)
        plan.workload = .nobody
        plan.faults.atMost = 0
        plan.bounds.bootstrap = .seconds(3_600)
        plan.bounds.safety = .seconds(36_000)
        // The run goes on for as long as there is something to play.
        plan.timeline = [Step(.heal(.all), at: Place(line: 1, column: 1), time: .at(.seconds(30_000)))]
        world = try World(plan)
        world.run { world.stage == .safety }
        // What a start brings along is over.
        _ = rest(for: .seconds(5))
    }

    /// What is said while nothing happens.
    public func rest(for span: TimeSpan) -> [MessageKind: SentMessages] {
        world.network.traffic = [:]
        world.run(for: span)
        return world.network.traffic ?? [:]
    }

    /// Moves one slot to a member that has none of its partition.
    public func change() -> Change {
        world.network.traffic = [:]
        let (began, before) = (world.now, world.layouts.newest)
        guard let next = before.movingOneSlot else { preconditionFailure("no slot can go anywhere") }
        world.admin.propose(next, at: world.nodes[0])
        world.run { isKnown(after: before.epoch) }
        let known = world.now
        world.run {
            world.layouts.newest.moves.isEmpty && isKnown(after: Epoch(world.layouts.newest.epoch.rawValue - 1))
        }
        return Change(
            known: TimeSpan(nanoseconds: known - began), over: TimeSpan(nanoseconds: world.now - began),
            traffic: world.network.traffic ?? [:])
    }

    /// Bytes of the present layout.
    public var layoutBytes: Int { world.layouts.newest.encoded().readableBytes }

    private func isKnown(after epoch: Epoch) -> Bool {
        world.layouts.newest.epoch > epoch && world.nodes.allSatisfy { ($0.machine?.layout.epoch ?? epoch) > epoch }
    }
}

extension Layout {
    fileprivate var movingOneSlot: Layout? {
        let partition = PartitionIndex(0)
        let there = slots(of: partition)
        guard let successor = members.map(\.number).first(where: { !there.contains($0) }) else { return nil }
        return try? beginning([SlotMove(partition: partition, slot: 0, to: successor)], members: members)
    }
}

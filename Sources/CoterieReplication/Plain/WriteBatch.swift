// Plain writes that were minted one behind the other, go to the same owners and ask the same of them. What they have in common is
// worked out once, and so is what an acknowledgement means: mostly all get the same ones in the same order.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Plain writes, from their minting until each is answered or has become a request (NodeMachine+PlainWrites.swift).
final class WriteBatch {
    /// What is known of one beside what its owners are sent.
    struct Write {
        let target: ReplyTarget
        let started: Instant
        let deadline: Instant
        /// See `Coordination.lookAt`.
        let lookAt: Instant?
        /// Of its object.
        let context: VersionVector
        /// See `Receipt.isRanked`.
        let isRanked: Bool
        /// Its place among the `tallies`.
        var tally = 0
    }

    /// Some acknowledgements, in their order.
    struct Tally {
        fileprivate(set) var responders: [Responder] = []
        fileprivate(set) var quorum: WriteQuorum
        fileprivate(set) var verdict = Verdict.waiting
        /// The one before the last acknowledgement, and that.
        fileprivate var step: (from: Int, Responder)?
    }

    /// Of the first one, and its plan: the others may have other buckets and partitions.
    private let bucketPrefix: ByteBuffer
    let options: RequestOptions
    /// What they have written is in their objects: of their operations only the kind still matters.
    let operation: Operation
    let plan: RequestPlan
    let layout: Layout
    /// The place of their bucket type in it.
    let type: Int
    let round: UInt64
    let haste: Haste
    /// Whether fallbacks may stand in for owners.
    let hasFallbacks: Bool
    var packed: PackedWrites
    /// In the same order.
    var writes: [Write] = []
    private(set) var tallies: [Tally]
    /// Whether any has had its quorum.
    var isAnswering = false

    private static let update = Operation.update(ByteBuffer(), context: nil, id: nil)
    private static let put = Operation.put(Content(ByteBuffer()), context: nil, condition: nil)

    /// `last`: how large the one before it has become.
    init(
        _ request: ClientRequest, _ plan: RequestPlan, _ layout: Layout, type: Int, round: UInt64, haste: Haste,
        hasFallbacks: Bool, after last: (writes: Int, bytes: Int)
    ) {
        bucketPrefix = request.key.prefixes.bucket
        options = request.options
        operation = plan.rule.isTyped ? Self.update : Self.put
        self.plan = plan
        self.layout = layout
        self.type = type
        self.round = round
        self.haste = haste
        self.hasFallbacks = hasFallbacks
        packed = PackedWrites(expecting: last.writes, bytes: last.bytes)
        writes.reserveCapacity(last.writes)
        tallies = []
        tallies.reserveCapacity(1 + plan.owners.count)
        tallies.append(
            Tally(quorum: WriteQuorum(asked: plan.options.asked, durableOwnersOnly: plan.options.durableOwnersOnly)))
    }

    /// With one more write it fits into any frame (`Limits.maxFrameBytes`).
    var isFull: Bool { packed.bytes.readableBytes >= 32 << 10 }

    /// Whether a key, given by its bytes, lies in the bucket of the first one.
    @inline(__always)
    func isOfBucket(of key: UnsafeRawBufferPointer) -> Bool {
        bucketPrefix.withUnsafeReadableBytes { commonPrefix($0, key) == $0.count }
    }

    /// The tally that follows from one by an acknowledgement. Nil where that is no owner's first, or leaves the quorum out of reach.
    @inline(__always)
    func tally(after tally: Int, _ responder: Responder) -> Int? {
        for place in tallies.indices where tallies[place].step.map({ $0 == (tally, responder) }) == true {
            return place
        }
        return addTally(after: tally, responder)
    }

    private func addTally(after tally: Int, _ responder: Responder) -> Int? {
        var next = tallies[tally]
        guard responder.answer != .failed, plan.owners.contains(responder.member),
            !next.responders.contains(where: { $0.member == responder.member })
        else { return nil }
        next.verdict = next.quorum.add(responder.answer, role: responder.role)
        guard next.verdict != .failed else { return nil }
        next.responders.append(responder)
        next.step = (tally, responder)
        tallies.append(next)
        return tallies.count - 1
    }

    /// One of them as the request that it would be by now, had it gone the usual way.
    func coordination(at place: Int) -> Coordination {
        let (write, sent) = (writes[place], packed.list[place])
        guard let object = try? CausalObject(decoding: packed.object(of: sent)) else {
            preconditionFailure("\(sent) was minted here, and is no object")
        }
        let group = Group(partition: sent.partition, n: plan.group.n)
        let coordination = Coordination(
            target: write.target,
            request: ClientRequest(key: packed.key(of: sent), operation: operation, options: options),
            plan: RequestPlan(
                group: group, owners: plan.owners, underWay: nil, rule: plan.rule, options: plan.options,
                epoch: plan.epoch),
            started: write.started, deadline: write.deadline)
        let machine = WriteMachine(
            owners: plan.owners, fallbacks: hasFallbacks ? layout.preferenceList(for: group).fallbacks : [],
            object: object, event: sent.event, round: round, quorum: tallies[0].quorum)
        machine.countedOn = haste.countedOn
        for responder in tallies[write.tally].responders { _ = machine.add(responder.answer, from: responder.member) }
        coordination.lookAt = write.lookAt
        coordination.ranking.stage = write.isRanked ? .answered : .byClock
        coordination.asked = write.started
        coordination.phase = .writing(machine)
        return coordination
    }
}

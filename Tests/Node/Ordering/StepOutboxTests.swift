// The steps of a tick, as they leave.

import CoterieNodeBase
import CoteriePrimitives
import CoterieWire
import NIOCore
import Testing

@testable import CoterieOrdering

@Suite struct StepOutboxTests {
    private let stamp = Stamp(OrderingBallot(epoch: Epoch(1), number: 1, member: MemberNumber(1), nonce: 1), 1)

    /// For each message, its receiver and the partitions of its steps.
    private func messages(of steps: [(to: UInt32, step: OrderingStep)]) -> [[Int]] {
        let outbox = StepOutbox()
        for (place, each) in steps.enumerated() {
            let group = Group(partition: PartitionIndex(UInt16(place)), n: 3)
            outbox.add(Ordering.Item(group, each.step), for: MemberNumber(each.to))
        }
        var effects = Effects()
        var sent: [[Int]] = []
        outbox.send(under: Epoch(1), at: Instant(nanoseconds: 0), &effects)
        while case .send(.ordering(let message), let member)? = effects.next() {
            sent.append([Int(member.rawValue)] + message.items.map { Int($0.group.partition.rawValue) })
        }
        return sent
    }

    @Test func allGroupsShareOneMessageForEachPeer() {
        #expect(messages(of: [2, 3, 2, 3, 2].map { ($0, .accepted(stamp)) }) == [[2, 0, 2, 4], [3, 1, 3]])
    }

    @Test func largeStepsFillSeveralMessagesInOrder() {
        let key = ObjectKey(type: "default", bucket: "b", key: "k")
        let object = KeyedObject(key: key, object: ByteBuffer(repeating: 0, count: 600_000), round: 1)
        let steps = Array(repeating: (to: 2 as UInt32, step: OrderingStep.ahead(stamp, objects: [object])), count: 3)
        #expect(messages(of: steps) == [[2, 0, 1], [2, 2]])
    }
}

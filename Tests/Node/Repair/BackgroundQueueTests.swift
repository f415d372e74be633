// Questions that wait for the budget: of one member there is one for each group, and it forgets nothing that was wanted.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieRepair

@Suite struct BackgroundQueueTests {
    private let key = ObjectKey(type: "default", bucket: "b", key: "k")
    private let now = Instant(nanoseconds: 0)

    private func pull(_ exchange: UInt64, wanted: [ObjectKey]) -> BackgroundQuestion {
        .pull(
            Pull(
                exchange: exchange, epoch: Epoch(rawValue: 1), group: Group(partition: PartitionIndex(7), n: 3),
                handled: PartitionClock(),
                wanted: wanted, maxBytes: 100))
    }

    /// Seed 958383070920.
    @Test func aNewerQuestionKeepsWhatTheOlderOneWanted() {
        var queue = BackgroundQueue()
        queue.add(pull(1, wanted: [key]), from: MemberNumber(2), at: now)
        queue.add(pull(2, wanted: []), from: MemberNumber(2), at: now)
        #expect(queue.count(.exchange) == 1)
        guard case .pull(let next)? = queue.next(.exchange)?.question else {
            Issue.record("no pull waits")
            return
        }
        #expect(next.exchange == 2)
        #expect(next.wanted == [key])
        #expect(queue.isEmpty)
    }

    @Test func eachMemberHasItsOwnPlace() {
        var queue = BackgroundQueue()
        queue.add(pull(1, wanted: []), from: MemberNumber(2), at: now)
        queue.add(pull(1, wanted: []), from: MemberNumber(3), at: now)
        #expect(queue.count(.exchange) == 2)
        queue.forget(MemberNumber(2))
        #expect(queue.count(.exchange) == 1)
    }
}

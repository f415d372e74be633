// The queue of deadlines returns them in order, and drops those of finished requests.

import CoteriePrimitives
import Testing

@testable import CoterieCoordinator

@Suite struct DeadlineQueueTests {
    @Test func deadlinesComeInOrderWhateverOrderTheyWereSetIn() {
        var queue = DeadlineQueue()
        let instants: [Int64] = [5, 3, 9, 1, 3, 7]
        for (index, at) in instants.enumerated() {
            queue.insert(UInt64(index), at: .init(nanoseconds: at))
        }
        var order: [UInt64] = []
        while let next = queue.popDue(at: .init(nanoseconds: 7)) { order.append(next) }
        #expect(order == [3, 1, 4, 0, 5])
        #expect(queue.earliest == .init(nanoseconds: 9))
    }

    @Test func finishedRequestsLeaveTheDeadlineQueue() {
        var queue = DeadlineQueue()
        for index in 0 ..< 5_000 { queue.insert(UInt64(index), at: .init(nanoseconds: Int64(index))) }
        queue.prune(live: 10) { $0 % 500 == 0 }
        #expect(queue.count == 10)
        var order: [UInt64] = []
        while let next = queue.popDue(at: .init(nanoseconds: 10_000)) { order.append(next) }
        #expect(order == (0 ..< 10).map { $0 * 500 })
    }
}

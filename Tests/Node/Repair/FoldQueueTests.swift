// The fold queue starves neither new keys nor those that wait.

import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import Testing

@testable import CoterieRepair

@Suite struct FoldQueueTests {
    @Test func newOnesDoNotStandBehindThoseThatWait() {
        let keys = (0 ..< 1_000).map { KeptKey(group: Group(partition: PartitionIndex(0), n: 3), key: key("\($0)")) }
        var queue = FoldQueue(limit: keys.count)
        for key in keys[..<500] { queue.putBack(key) }
        for key in keys { queue.add(key) }
        func tick() -> [KeptKey] {
            queue.lookAgain()
            var seen: [KeptKey] = []
            while let key = queue.next() {
                seen.append(key)
                if keys[..<500].contains(key) { queue.putBack(key) }
            }
            return seen
        }
        #expect(tick() == Array(keys[500...] + keys[..<256]))
        #expect(tick() == Array(keys[256 ..< 500] + keys[..<12]))
        #expect(!queue.isIncomplete)
    }

    @Test func thoseThatWaitHaveTheirTurnHoweverManyNewOnesJoinThem() {
        let keys = (0 ..< 400).map { KeptKey(group: Group(partition: PartitionIndex(0), n: 3), key: key("\($0)")) }
        var queue = FoldQueue(limit: keys.count)
        queue.putBack(keys[0])
        for key in keys { queue.add(key) }
        queue.lookAgain()
        for _ in keys.dropFirst() { queue.putBack(queue.next()!) }
        #expect(queue.next() == keys[0])
    }
}

// The expiry queue returns each key when it is due, and counts those for which it had no room.

import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import Testing

@testable import CoterieRepair

@Suite struct ExpiryQueueTests {
    private func candidate(_ number: Int) -> KeptKey {
        KeptKey(group: Group(partition: PartitionIndex(0), n: 3), key: key("k\(number)"))
    }

    @Test func eachIsTakenOnceWhenItsSecondHasCome() {
        let keys = (0 ..< 2_500).map(candidate)
        var queue = ExpiryQueue(limit: keys.count)
        for key in keys { queue.note(key, at: 7) }
        queue.look(at: WallTime(milliseconds: 6_999))
        #expect(!queue.hasWork)
        queue.look(at: WallTime(milliseconds: 7_000))
        let taken = keys.compactMap { _ in queue.next() }
        #expect(Set(taken) == Set(keys) && !queue.hasWork)
    }

    @Test(arguments: [1, 9, 3_600, 86_400_000] as [Int64]) func oneWithoutRoomIsOverdueSoonAfterItsExpiry(
        _ second: Int64
    ) {
        var queue = ExpiryQueue(limit: 1)
        for number in 0 ... 1 { queue.note(candidate(number), at: second) }
        queue.look(at: WallTime(milliseconds: 1_000 * second - 1))
        #expect(queue.overdue == 0)
        queue.look(at: WallTime(milliseconds: 1_125 * second))
        #expect(queue.overdue == 1)
    }

    @Test func atTheDefaultSettingsLastingKeysCrowdOutNoOther() {
        let settings = ReplicationSettings()
        var queue = ExpiryQueue(settings)
        for number in 1 ... settings.endingsRemembered { queue.note(candidate(number), at: 86_400) }
        queue.note(candidate(0), at: 1)
        #expect(take(from: &queue, at: 1) == [candidate(0)])
    }

    /// Distant keys share stacks, which come up early.
    @Test func aDistantKeyIsDueExactlyInItsSecond() {
        var queue = ExpiryQueue(limit: .max)
        let seconds: [Int64] = [5_000, 86_399, 86_400, 86_401, 3_000_000]
        for (number, second) in seconds.enumerated() { queue.note(candidate(number), at: second) }
        for (number, second) in seconds.enumerated() {
            #expect(take(from: &queue, at: second - 1) == [])
            #expect(take(from: &queue, at: second) == [candidate(number)])
        }
    }

    @Test func entriesOfDeletedKeysAndOfEarlierTTLsGo() {
        var queue = ExpiryQueue(limit: .max)
        let keys = (0 ..< 100).map(candidate)
        for second in (3_600 ..< 4_000 as Range<Int64>).reversed() {
            for key in keys { queue.note(key, at: second) }
        }
        queue.compactIfStale { 10 }
        queue.note(keys[0], at: 4_000)
        let stored = Set(keys.prefix(10))
        while queue.hasWork { queue.compact(keeping: stored.contains) }
        #expect(queue.entries == 10)
        #expect(Set(take(from: &queue, at: 3_600)) == stored.subtracting([keys[0]]))
        #expect(take(from: &queue, at: 4_000) == [keys[0]])
    }

    private func take(from queue: inout ExpiryQueue, at second: Int64) -> [KeptKey] {
        queue.look(at: WallTime(milliseconds: 1_000 * second))
        var taken: [KeptKey] = []
        while queue.hasWork { if let key = queue.next() { taken.append(key) } }
        return taken
    }

    /// Steps grow with it.
    @Test func theBacklogIsAllWhoseTimeHasCome() {
        var queue = ExpiryQueue(limit: 10_000)
        for number in 0 ..< 3_000 {
            let key = ObjectKey(type: "redis", bucket: "b", key: "\(number)")
            queue.note(KeptKey(group: Group(partition: PartitionIndex(0), n: 3), key: key), at: Int64(1 + number % 3))
        }
        queue.look(at: WallTime(milliseconds: 2_000))
        _ = queue.next()
        #expect(queue.backlog == 1_999)
    }
}

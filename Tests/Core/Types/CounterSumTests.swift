// A sum that follows a counter, against the value of each state.

import CoterieCausality
import CoteriePrimitives
import Testing

@testable import CoterieTypes

@Suite struct CounterSumTests {
    private func value(_ sum: CounterSum) throws -> Int64? { try sum.asOneEntry.map(ReplicatedCounter.value) }

    /// Retries at other replicas, resets, deletes and folds; the states come from all replicas, so also earlier ones follow.
    @Test(arguments: 1 ... 4 as ClosedRange<UInt64>) func itFollowsAnyStates(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var replicas = (1 ... 3).map { Keeper($0, ReplicatedCounter.self) }
        var (sum, early) = (try CounterSum(CausalObject()), VersionVector())
        for step in 0 ..< 400 {
            let (one, other) = (random.below(3), replicas[random.below(3)])
            let id = UInt64(1 + step - random.below(min(step + 1, 12)))
            switch random.below(100) {
            case 0 ..< 2: _ = try? replicas[one].perform(.reset, seen: early)
            case 2: replicas[one].delete(seen: early)
            case 3 ..< 5: _ = try replicas[one].fold()
            case 5 ..< 40: replicas[one].merge(other)
            case 40 ..< 55: try replicas[one].perform(.add(Int64(step)))
            default: try replicas[one].perform(.add(Int64(id)), as: id, in: 1_000)
            }
            if step == 20 || step == 200 { early = replicas[one].object.context }
            var object = replicas[one].object
            if seed.isMultiple(of: 2) { object.page(by: ReplicatedCounter.self) }
            try sum.follow(object)
            let expected = ReplicatedCounter.isThere(object) ? try ReplicatedCounter.value(of: object) : nil
            try #require(try value(sum) == expected, "step \(step)")
        }
    }

    @Test(arguments: [100, 1_000] as [UInt64]) func aReadSumsOnlyWhatIsNew(additions: UInt64) throws {
        var replica = Keeper(1, ReplicatedCounter.self)
        for id in 1 ... additions { try replica.perform(.add(1), as: id) }
        var sum = try CounterSum(replica.object)
        for id in additions + 1 ... additions + 10 {
            try replica.perform(.add(1), as: id)
            try sum.follow(replica.object)
            try sum.follow(replica.object)
        }
        #expect(try value(sum) == Int64(additions) + 10 && sum.entriesSummed == Int(additions) + 10)
        #expect(sum.asOneEntry?.context == replica.object.context)
    }

    @Test func aSumBeyondItsRangeIsNotShown() throws {
        var (a, b) = (Keeper(1, ReplicatedCounter.self), Keeper(2, ReplicatedCounter.self))
        try a.perform(.add(.max))
        try b.perform(.add(1))
        a.merge(b)
        #expect(try CounterSum(a.object).asOneEntry == nil)
    }
}

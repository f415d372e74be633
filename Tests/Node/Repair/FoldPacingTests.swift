// Looks for folds cost a bounded number of entries for each tick and each addition, however large the counter.

import CoterieNodeBase
import CoteriePrimitives
import Testing

@testable import CoterieRepair

@Suite struct FoldPacingTests {
    private let key = KeptKey(
        group: Group(partition: PartitionIndex(0), n: 3), key: ObjectKey(type: "counters", bucket: "b", key: "k"))

    /// The size at each look, in 1,000 ticks.
    private func looks(from entries: Int, growing step: Int) -> [Int] {
        var pacing = FoldPacing()
        return (0 ..< 1_000).map { entries + $0 * step }.filter { entries in
            pacing.tick()
            return pacing.admits(key, entries: entries)
        }
    }

    @Test(arguments: [20_000, 200_000], [0, 500]) func workDoesNotGrowWithTheSize(entries: Int, step: Int) {
        let looks = looks(from: entries, growing: step)
        #expect(looks.count >= 10 && looks.reduce(0, +) <= 1_000 * (6_200 + 9 * step))
    }

    @Test func aSmallObjectNeverRests() { #expect(looks(from: 8_000, growing: 0).count == 1_000) }

    @Test func growthEndsARest() {
        var pacing = FoldPacing()
        #expect([80_000, 89_999, 90_000].map { pacing.admits(key, entries: $0) } == [true, false, true])
    }
}

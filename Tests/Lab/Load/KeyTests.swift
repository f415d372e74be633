// Which keys are drawn.

import CoterieLab
import CoteriePrimitives
import CoterieWire
import Foundation
import Testing

@testable import CoterieLoad

@Suite struct KeyTests {
    @Test func zipfianRanksComeAsOftenAsTheLawSays() {
        let n = 1_000
        let zipfian = Zipfian(n: n, theta: 0.99)
        var generator = SeededGenerator(seed: 5)
        var counts = [Int](repeating: 0, count: n)
        let draws = 400_000
        for _ in 0 ..< draws { counts[zipfian.rank(generator.unit())] += 1 }
        // 1 / r^0.99, by the sum over all ranks.
        let sum = (1 ... n).reduce(0.0) { $0 + 1 / pow(Double($1), 0.99) }
        for rank in [1, 2] {
            let expected = Double(draws) / pow(Double(rank), 0.99) / sum
            #expect(abs(Double(counts[rank - 1]) - expected) < expected * 0.05, "rank \(rank): \(counts[rank - 1])")
        }
        // Beyond the first two the method approximates; the mass of the first tenth is what matters.
        let tenth = (1 ... n / 10).reduce(0.0) { $0 + 1 / pow(Double($1), 0.99) } / sum
        let drawn = Double(counts.prefix(n / 10).reduce(0, +)) / Double(draws)
        #expect(abs(drawn - tenth) < 0.03, "\(drawn), not \(tenth)")
        #expect(counts.allSatisfy { $0 >= 0 } && counts.reduce(0, +) == draws)
    }

    @Test func oneKeyIsAlwaysDrawn() {
        let zipfian = Zipfian(n: 1, theta: 0.5)
        for step in 0 ..< 100 { #expect(zipfian.rank(Double(step) / 100) == 0) }
    }

    @Test(arguments: RequestMix.Popularity.allCases) func everyKeyCanBeDrawnAndIsItsOwn(
        _ popularity: RequestMix.Popularity
    ) {
        let keys = KeySpace(count: 50, type: "default", bucket: "bench")
        #expect(Set(keys).count == 50 && keys[7] == ObjectKey(type: "default", bucket: "bench", key: "k07"))
        var generator = SeededGenerator(seed: 1)
        let chooser = KeyChooser(popularity, keys: 50)
        #expect(Set((0 ..< 20_000).map { _ in chooser.draw(among: 50, &generator) }) == Set(0 ..< 50))
    }

    @Test func theLatestKeyIsDrawnMostOnceItIsStored() throws {
        let (keys, now) = (KeySpace(count: 50, type: "default", bucket: "bench"), Instant(nanoseconds: 0))
        let workload = MixWorkload(MixWorkload.Plan(.d, keys: keys))
        var inserts: [(session: Int, key: ObjectKey)] = []
        func favourite(sessions: Range<Int>) -> ObjectKey? {
            var reads: [ObjectKey: Int] = [:]
            for session in sessions {
                guard case .send(let request) = workload.next(in: session, due: now),
                    case .object(let asked) = request.body
                else { return nil }
                if request.isRead { reads[asked.key, default: 0] += 1 } else { inserts.append((session, asked.key)) }
            }
            return reads.max { $0.value < $1.value }?.key
        }
        #expect(favourite(sessions: 0 ..< 1_000) == keys[49])
        try #require(inserts.count >= 2 && inserts[0].key != inserts[1].key)
        for (round, insert) in [inserts[1], inserts[0]].enumerated() {
            _ = workload.answered(LoadReply(), in: insert.session, due: now, at: now)
            #expect(favourite(sessions: 1_000 * (round + 1) ..< 1_000 * (round + 2)) == insert.key)
        }
    }
}

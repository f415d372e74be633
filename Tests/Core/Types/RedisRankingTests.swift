// A ranking tells what the sorted whole would, whichever states it has followed before.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@Suite struct RedisRankingTests {
    private let names = (0 ..< 100).map { ByteBuffer(string: "n\($0)") }

    /// It gives its order up for them, and sorts again later.
    @Test func veryManyMembersComeAtOnce() throws {
        var keeper = Keeper(1, RedisUnion.self)
        func add(_ numbers: Range<Int>) throws {
            try keeper.perform(.scores(numbers.map { RedisScore(ByteBuffer(string: "\($0)"), Double(-$0)) }))
        }
        for first in stride(from: 0, to: 3_500, by: 500) { try add(first ..< first + 500) }
        keeper.page()
        var ranking = try RedisRanking(keeper.object)
        for _ in 0 ..< 20 { try ranking.follow(keeper.object) }
        try add(3_500 ..< 4_000)
        try add(4_000 ..< 4_600)
        for _ in 0 ..< 20 {
            try ranking.follow(keeper.object)
            try #require(ranking.rank(of: "3499", isReversed: false) == 1_100)
        }
    }

    /// To and fro between two owners that seldom hear of each other.
    @Test(arguments: 0 ..< 10 as Range<UInt64>) func itFollowsAnyState(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        var keepers = [Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self)]
        try keepers[0].perform(.scores(names.dropFirst(2).map { RedisScore($0, Double(draws.below(9))) }))
        keepers[1].merge(keepers[0])
        var ranking = try RedisRanking(CausalObject())
        for _ in 0 ..< 100 {
            let (place, name) = (draws.below(2), names[draws.below(4)])
            switch draws.below(6) {
            case 0, 1: keepers[place].merge(keepers[1 - place])
            case 2: try keepers[place].perform(.scores([RedisScore(name, Double(draws.below(9)))]))
            case 3: try keepers[place].perform(.take(ElementList(name), from: .sortedSet))
            default: try keepers[place].perform(.add(RedisNumber(1), to: .score(name), isWhole: false))
            }
            if seed.isMultiple(of: 2) { keepers[place].page() }
            try ranking.follow(keepers[place].object)
            let all = ranking.page(offset: 0, limit: .max, isReversed: false)
            try #require(RedisUnion.value(of: keepers[place].object).content == .sortedSet(all))
            try #require(ranking.count == all.count && ranking.count(in: -.infinity ... .infinity) == all.count)
            try #require(ranking.page(offset: 1, limit: 2, isReversed: true) == all.suffix(3).dropLast().reversed())
            let middle = all.filter { 2 ... 4 ~= $0.score }
            try #require(ranking.count(in: 2 ... 4) == middle.count)
            for (isReversed, some) in [(false, middle), (true, middle.reversed())] {
                let (offset, limit) = (draws.below(50), draws.below(50))
                let page = ranking.page(offset: offset, limit: limit, isReversed: isReversed, in: 2 ... 4)
                try #require(page == Array(some.dropFirst(offset).prefix(limit)))
            }
            for name in names.prefix(5) {
                try #require(ranking.rank(of: name, isReversed: false) == all.firstIndex { $0.member == name })
            }
        }
    }
}

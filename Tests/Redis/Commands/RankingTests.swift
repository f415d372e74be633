// What a rank costs in a large sorted set.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct RankingTests {
    @Test(arguments: ["ZRANK z m290", "ZRANGE z 290 291", "ZCOUNT z 5 290"])
    func tenTimesTheMembersTakeAFewMorePages(command: String) throws {
        let pages = try [300, 3_000].map { count in
            let owner = Owner()
            try owner.run(["ZADD", "z"] + (0 ..< count).flatMap { ["\($0)", "m\($0)"] })
            #expect(try !owner.run(command).isError)
            return owner.touched.count
        }
        #expect(pages[0] > 2 && pages[1] <= pages[0] + 2)
    }

    @Test func aSetInOneObjectIsCountedByItsKeptRanking() throws {
        let (owner, rankings) = (Owner(), Rankings(limit: 1 << 20))
        func run(_ line: String) throws -> String {
            let procedure = RedisProcedure(.commands([Arguments(line: line)]))
            return try RedisRunner(rankings: rankings)
                .run(procedure, rights: .all, isWrite: false, in: MemorySpace(owner.objects, owner.terms, .all))
                .replies[0].line
        }
        try owner.apply(.scores((0 ..< 200).map { RedisScore(ByteBuffer(string: "m\($0)"), Double($0)) }), to: "z")
        #expect(try run("ZRANK z m7") == "7")
        try owner.runPlainly("ZADD z 0.5 new")
        #expect(try run("ZCARD z") == "201" && rankings.kept.values.map(\.ranking.count) == [201])
    }
}

// Sorted sets: reading, counting, storing and removing ranges.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum SortedRanges {
    static let commands: [DataCommand] = [
        range(
            "ZRANGE", "start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]", nil, nil,
            "Members by rank, score or name"),
        range("ZREVRANGE", "start stop [WITHSCORES]", .rank, .last, "Members by rank, from the end"),
        range("ZRANGEBYSCORE", "min max [WITHSCORES] [LIMIT offset count]", .score, .first, "Members by score"),
        range(
            "ZREVRANGEBYSCORE", "max min [WITHSCORES] [LIMIT offset count]", .score, .last,
            "Members by score, from the end"),
        range("ZRANGEBYLEX", "min max [LIMIT offset count]", .name, .first, "Members by name"),
        range("ZREVRANGEBYLEX", "max min [LIMIT offset count]", .name, .last, "Members by name, from the end"),
        .onKeys(
            "ZRANGESTORE", "destination source min max [BYSCORE|BYLEX] [REV] [LIMIT offset count]", .sortedSet, .writes,
            keys: .firstTwo, destination: 1, acrossSlots: .gathered, "Stores what ZRANGE returns", zrangestore),
        count("ZCOUNT", .score, "How many scores lie in a range"),
        count("ZLEXCOUNT", .name, "How many names lie in a range"),
        removal("ZREMRANGEBYRANK", "start stop", .rank, "Removes members by rank"),
        removal("ZREMRANGEBYSCORE", "min max", .score, "Removes members by score"),
        removal("ZREMRANGEBYLEX", "min max", .name, "Removes members by name"),
    ]

    /// What ZRANGE and its older forms ask for.
    private struct Query {
        private let span: SortedSpan
        private let end: End
        private var (offset, limit) = (0, -1)
        private(set) var showsScores = false

        /// - Parameters:
        ///   - key: the place of the sorted set's name; 2 behind a destination.
        ///   - measure: nil, like `end`, if an option may choose it.
        init(_ arguments: Arguments, key: Int, _ measure: SortedSpan.Measure?, _ end: End?) throws(RESPError) {
            var (measure, end) = (measure, end)
            var reader = OptionReader(arguments, from: key + 3)
            while let option = reader.next() {
                switch option {
                case "WITHSCORES" where key == 1: showsScores = true
                case "LIMIT" where reader.remaining >= 2:
                    (offset, limit) = (Int(try reader.whole()), Int(try reader.whole()))
                case "REV" where end == nil: end = .last
                case "BYSCORE" where measure == nil: measure = .score
                case "BYLEX" where measure == nil: measure = .name
                default: throw .syntax
                }
            }
            let isByRank = measure ?? .rank == .rank
            if isByRank {
                guard limit == -1 else {
                    throw .bad("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
                }
                offset = 0
            }
            if showsScores, measure == .name {
                throw .bad("syntax error, WITHSCORES not supported in combination with BYLEX")
            }
            let (least, greatest) = end == .last && !isByRank ? (key + 2, key + 1) : (key + 1, key + 2)
            (span, self.end) = (try SortedSpan(by: measure ?? .rank, arguments, least, greatest), end ?? .first)
        }

        func scores(in set: SortedSet) throws(RESPError) -> [RedisScore] {
            guard offset >= 0 else { return [] }
            let (all, limit) = (try span.ranks(in: set, from: end), limit < 0 ? Int.max : limit)
            let ranks = end == .first ? all.dropFirst(offset).prefix(limit) : all.dropLast(offset).suffix(limit)
            return end.ordered(try set.scores(in: ranks))
        }
    }

    private static func range(
        _ name: String, _ syntax: String, _ measure: SortedSpan.Measure?, _ end: End?, _ summary: String
    ) -> DataCommand {
        .onKeys(name, "key " + syntax, .sortedSet, .reads, summary) { (keys, arguments) throws(RESPError) in
            let query = try Query(arguments, key: 1, measure, end)
            return .members(try query.scores(in: keys.sortedSet(arguments[1])), withScores: query.showsScores)
        }
    }

    private static func zrangestore(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let scores = try Query(arguments, key: 2, nil, nil).scores(in: keys.sortedSet(arguments[2]))
        try keys.store(RedisValue(.sortedSet(scores)), as: arguments[1])
        return .count(scores.count)
    }

    private static func count(_ name: String, _ measure: SortedSpan.Measure, _ summary: String) -> DataCommand {
        .onKeys(name, "key min max", .sortedSet, .reads, summary) { (keys, arguments) throws(RESPError) in
            .count(try SortedSpan(by: measure, arguments, 2, 3).ranks(in: keys.sortedSet(arguments[1])).count)
        }
    }

    private static func removal(_ name: String, _ syntax: String, _ measure: SortedSpan.Measure, _ summary: String)
        -> DataCommand
    {
        .onKeys(name, "key " + syntax, .sortedSet, .writes, summary) { (keys, arguments) throws(RESPError) in
            let (span, set) = (try SortedSpan(by: measure, arguments, 2, 3), try keys.sortedSet(arguments[1]))
            let ranks = try span.ranks(in: set)
            if ranks.count == set.count {
                // That leaves the pages to the background.
                try keys.remove(arguments[1])
            } else {
                try set.members.remove(set.scores(in: ranks).map(\.member))
            }
            return .count(ranks.count)
        }
    }
}

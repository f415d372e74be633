// Sorted sets: members by their names.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum SortedSets {
    static let commands: [DataCommand] = [
        .onKeys(
            "ZADD", "key [NX|XX] [GT|LT] [CH] [INCR] score member ...", .sortedSet,
            .writes { Options($0).end == 2 ? .addition : .conditional }, "Assigns scores"
        ) { (keys, arguments) throws(RESPError) in try zadd(keys, arguments, Options(arguments)) },
        .onKeys("ZINCRBY", "key increment member", .sortedSet, .writes(plainly: .conditional), "Adds to a score") {
            (keys, arguments) throws(RESPError) in try zadd(keys, arguments, Options(arguments, increments: true))
        },
        .onKeys("ZREM", "key member ...", .sortedSet, .writes(plainly: .conditional), "Removes members") {
            (keys, arguments) throws(RESPError) in
            .count(try keys.sortedSet(arguments[1]).members.remove(Array(arguments.dropFirst(2))))
        },
        .onKeys("ZSCORE", "key member", .sortedSet, .reads(.named), "A member's score") {
            (keys, arguments) throws(RESPError) in
            try scores(keys, arguments)[0]
        },
        .onKeys("ZMSCORE", "key member ...", .sortedSet, .reads(.named), "The scores of several members") {
            (keys, arguments) throws(RESPError) in
            .array(try scores(keys, arguments))
        },
        .onKeys("ZCARD", "key", .sortedSet, .reads, "The number of members") { (keys, arguments) throws(RESPError) in
            .count(try keys.sortedSet(arguments[1]).count)
        },
        .onKeys("ZRANK", "key member", .sortedSet, .reads, "How many members come before one") {
            (keys, arguments) throws(RESPError) in
            try keys.sortedSet(arguments[1]).rank(of: arguments[2]).map(RESPValue.count) ?? .null
        },
        .onKeys("ZREVRANK", "key member", .sortedSet, .reads, "How many members come after one") {
            (keys, arguments) throws(RESPError) in
            let set = try keys.sortedSet(arguments[1])
            return try set.rank(of: arguments[2]).map { .count(max(0, set.count - 1 - $0)) } ?? .null
        },
    ]

    /// Those of ZADD.
    private struct Options {
        var rule: RedisOperation.Guard = []
        var countsChanges = false
        var increments: Bool
        /// The place of the first score.
        var end = 2

        init(_ arguments: Arguments, increments: Bool = false) {
            self.increments = increments
            while end < arguments.count {
                switch arguments.word(end) {
                case "CH": countsChanges = true
                case "INCR": self.increments = true
                case let other:
                    guard let condition = RedisOperation.Guard(other) else { return }
                    rule.insert(condition)
                }
                end += 1
            }
        }

        func check(_ arguments: Arguments) throws(RESPError) {
            let words = arguments.count - end
            guard words > 0, words % 2 == 0 else { throw .syntax }
            if rule.contains([.absent, .present]) {
                throw .bad("XX and NX options at the same time are not compatible")
            }
            if rule.subtracting(.present).rawValue.nonzeroBitCount > 1 {
                throw .bad("GT, LT, and/or NX options at the same time are not compatible")
            }
            if increments, words > 2 { throw .bad("INCR option supports a single increment-element pair") }
        }
    }

    private static func zadd(_ keys: Keyspace, _ arguments: Arguments, _ options: Options) throws(RESPError)
        -> RESPValue
    {
        try options.check(arguments)
        let given = try stride(from: options.end, to: arguments.count, by: 2).map { (place) throws(RESPError) in
            RedisScore(arguments[place + 1], try arguments.double(place))
        }
        let set = try keys.sortedSet(arguments[1])
        if options.increments { return try add(given[0], in: set, if: options.rule) }
        if options.end == 2 { return .count(try set.put(given)) }
        let names = given.map(\.member)
        var scores: [ByteBuffer: Double] = [:]
        for (name, score) in zip(names, try set.scores(of: names)) { scores[name] = score }
        var (allowed, count) = ([RedisScore](), 0)
        for next in given where options.rule.allows(next.score, over: scores[next.member]) {
            let old = scores.updateValue(next.score, forKey: next.member)
            if old == nil || options.countsChanges && old != next.score { count += 1 }
            // A plain write restates also a score that stays, in order to win over a concurrent removal.
            allowed.append(next)
        }
        if !allowed.isEmpty { try set.put(allowed) }
        return .count(count)
    }

    private static func add(_ amount: RedisScore, in set: SortedSet, if rule: RedisOperation.Guard) throws(RESPError)
        -> RESPValue
    {
        let old = try set.scores(of: [amount.member])[0]
        if old != nil, rule.contains(.absent) { return .null }
        let sum = (old ?? 0) + amount.score
        guard !sum.isNaN else { throw RESPError(RedisUnion.Refusal.notScore) }
        if rule.isEmpty { return .double(try set.put(RedisScore(amount.member, sum), adding: amount.score)) }
        guard rule.allows(sum, over: old) else { return .null }
        try set.put([RedisScore(amount.member, sum)])
        return .double(sum)
    }

    private static func scores(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> [RESPValue] {
        try keys.sortedSet(arguments[1]).scores(of: Array(arguments.dropFirst(2))).map {
            $0.map(RESPValue.double) ?? .null
        }
    }
}

extension RESPValue {
    static func members(_ scores: [RedisScore], withScores: Bool) -> Self {
        withScores
            ? .pairs(scores.flatMap { [Self.bulk($0.member), .double($0.score)] })
            : .array(scores.map { .bulk($0.member) })
    }
}

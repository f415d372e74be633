// The commands that combine sets or sorted sets: their arguments and their answers.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Combinations {
    static let commands: [DataCommand] = [
        ofSets("SUNION", .union, "The members of any of the sets"),
        ofSets("SINTER", .intersection, "The members of all of the sets"),
        ofSets("SDIFF", .difference, "The members of the first set alone"),
        storeOfSets("SUNION", .union), storeOfSets("SINTER", .intersection), storeOfSets("SDIFF", .difference),
        .onKeys(
            "SINTERCARD", "numkeys key ... [LIMIT limit]", .set, .reads, keys: .counted(at: 1), acrossSlots: .gathered,
            "Counts what SINTER returns", sintercard),
        ofSortedSets("ZUNION", .union, "The members of any of the sorted sets"),
        ofSortedSets("ZINTER", .intersection, "The members of all of the sorted sets"),
        ofSortedSets("ZDIFF", .difference, "The members of the first sorted set alone"),
        storeOfSortedSets("ZUNION", .union), storeOfSortedSets("ZINTER", .intersection),
        storeOfSortedSets("ZDIFF", .difference),
        .onKeys(
            "ZINTERCARD", "numkeys key ... [LIMIT limit]", .sortedSet, .reads, keys: .counted(at: 1),
            acrossSlots: .gathered,
            "Counts what ZINTER returns"
        ) { (keys, arguments) throws(RESPError) in
            .count(try sorted(.intersection, .count, keys, arguments).scores.count)
        },
    ]

    // MARK: Sets

    private static func ofSets(_ name: String, _ operation: Combination.Operation, _ summary: String) -> DataCommand {
        .onKeys(name, "key ...", .set, .reads, keys: .all, acrossSlots: .gathered, summary) {
            (keys, arguments) throws(RESPError) in
            let combination = try Combination(operation, of: arguments.dropFirst(1), takesSortedSets: false, keys)
            return .set(try combination.result(keys).map { .bulk($0.member) })
        }
    }

    private static func storeOfSets(_ name: String, _ operation: Combination.Operation) -> DataCommand {
        .onKeys(
            name + "STORE", "destination key ...", .set, .writes, keys: .all, destination: 1, acrossSlots: .gathered,
            "Stores what \(name) returns"
        ) { (keys, arguments) throws(RESPError) in
            let result = try Combination(operation, of: arguments.dropFirst(2), takesSortedSets: false, keys).result(
                keys)
            try keys.store(RedisValue(.set(result.map(\.member))), as: arguments[1])
            return .count(result.count)
        }
    }

    private static func sintercard(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let count = try arguments[1].number(atLeast: 1, or: "numkeys should be greater than 0")
        guard count <= arguments.count - 2 else { throw .bad("Number of keys can't be greater than number of args") }
        var (reader, most) = (OptionReader(arguments, from: 2 + count), Int.max)
        while let option = reader.next() {
            guard option == "LIMIT" else { throw .syntax }
            most = try limit(reader.value())
        }
        var combination = try Combination(
            .intersection, of: arguments.dropFirst(2).prefix(count), takesSortedSets: false, keys)
        combination.limit = most
        return .count(try combination.result(keys).count)
    }

    private static func limit(_ word: ByteBuffer) throws(RESPError) -> Int {
        let limit = try word.number(atLeast: 0, or: "LIMIT can't be negative")
        return limit == 0 ? .max : limit
    }

    // MARK: Sorted sets

    private enum Use { case answer, store, count }

    private static func syntax(_ operation: Combination.Operation) -> String {
        "numkeys key ..." + (operation == .difference ? "" : " [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX]")
    }

    private static func ofSortedSets(_ name: String, _ operation: Combination.Operation, _ summary: String)
        -> DataCommand
    {
        .onKeys(
            name, syntax(operation) + " [WITHSCORES]", .sortedSet, .reads, keys: .counted(at: 1),
            acrossSlots: .gathered, summary
        ) { (keys, arguments) throws(RESPError) in
            let (scores, showsScores) = try sorted(operation, .answer, keys, arguments)
            return .members(scores.sorted(by: RedisScore.isOrdered), withScores: showsScores)
        }
    }

    private static func storeOfSortedSets(_ name: String, _ operation: Combination.Operation) -> DataCommand {
        .onKeys(
            name + "STORE", "destination " + syntax(operation), .sortedSet, .writes,
            keys: KeyPlaces(first: 1, last: 1, counter: 2),
            destination: 1, acrossSlots: .gathered, "Stores what \(name) returns"
        ) { (keys, arguments) throws(RESPError) in
            let scores = try sorted(operation, .store, keys, arguments).scores
            try keys.store(RedisValue(.sortedSet(scores)), as: arguments[1])
            return .count(scores.count)
        }
    }

    /// As in Redis, the keys' types are checked before the options.
    private static func sorted(
        _ operation: Combination.Operation, _ use: Use, _ keys: Keyspace, _ arguments: Arguments
    ) throws(RESPError) -> (scores: [RedisScore], showsScores: Bool) {
        let first = use == .store ? 3 : 2
        let count = try arguments.index(first - 1)
        guard count > 0 else {
            throw .bad("at least 1 input key is needed for '\(arguments.text(0).lowercased())' command")
        }
        guard count <= arguments.count - first else { throw .syntax }
        var combination = try Combination(
            operation, of: arguments.dropFirst(first).prefix(count), takesSortedSets: true, keys)
        let weighs = operation != .difference && use != .count
        var (reader, showsScores) = (OptionReader(arguments, from: first + count), false)
        while let option = reader.next() {
            switch option {
            case "WEIGHTS" where weighs && reader.remaining >= count:
                for place in 0 ..< count {
                    guard let weight = Double(redisText: try reader.value()) else {
                        throw .bad("weight value is not a float")
                    }
                    combination.sources[place].weight = weight
                }
            case "AGGREGATE" where weighs: combination.aggregate = try aggregate(Word(reader.value()))
            case "WITHSCORES" where use == .answer: showsScores = true
            case "LIMIT" where use == .count: combination.limit = try limit(reader.value())
            default: throw .syntax
            }
        }
        return (try combination.result(keys), showsScores)
    }

    private static func aggregate(_ word: Word) throws(RESPError) -> Combination.Aggregate {
        switch word {
        case "SUM": .sum
        case "MIN": .least
        case "MAX": .greatest
        default: throw .syntax
        }
    }
}

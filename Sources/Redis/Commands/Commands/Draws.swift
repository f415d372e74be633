// Elements that are drawn at random.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Draws {
    static let commands: [DataCommand] = [
        draw("SRANDMEMBER", .set, .set, "Random members"),
        draw("HRANDFIELD", .hash, .hash, option: "WITHVALUES", "Random fields"),
        draw("ZRANDMEMBER", .sortedSet, .sortedSet, option: "WITHSCORES", "Random members"),
        .onKeys(
            "SPOP", "key [count]", .set, .writes(plainly: .conditional), "Removes random members and returns them", spop
        ),
    ]

    /// - Parameter option: asks for the values too.
    private static func draw(
        _ name: String, _ group: CommandGroup, _ family: RedisFamily, option: String? = nil, _ summary: String
    ) -> DataCommand {
        let word = option.map { Word($0) }
        return .onKeys(name, "key [count\(option.map { " [\($0)]" } ?? "")]", group, .reads, summary) {
            (keys, arguments) throws(RESPError) in
            guard arguments.count > 2 else {
                return .bulkOrNull(try distinct(1, of: keys.members(arguments[1], family), keys).first?.name)
            }
            let showsValues = arguments.count > 3
            if showsValues, word == nil { throw .syntax }
            let count = try arguments[2].signedCount()
            if showsValues, arguments.count > 4 || arguments.word(3) != word { throw .syntax }
            if showsValues, abs(count) > Int.max / 2 { throw .bad("value is out of range") }
            let members = try keys.members(arguments[1], family)
            let pairs =
                count < 0
                ? try repeating(-count, of: members, showsValues, keys) : try distinct(count, of: members, keys)
            if family == .sortedSet { return .members(pairs.map(\.scored), withScores: showsValues) }
            return showsValues
                ? .pairs(pairs.flatMap { [RESPValue.bulk($0.name), .bulk($0.value)] })
                : .array(pairs.map { .bulk($0.name) })
        }
    }

    private static func spop(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard arguments.count < 4 else { throw .syntax }
        let count = arguments.count > 2 ? try arguments.size(2, "value") : nil
        let set = try keys.set(arguments[1])
        let names = try distinct(count ?? 1, of: set, keys).map(\.name)
        try set.remove(names)
        return count == nil ? .bulkOrNull(names.first) : .set(names.map(RESPValue.bulk))
    }

    /// So many different ones, or all: the beginning of a Fisher-Yates shuffle.
    private static func distinct(_ count: Int, of members: Members, _ keys: Keyspace) throws(RESPError) -> [RedisPair] {
        let size = members.count
        guard count < size else { return try members.all() }
        var allowance = Allowance(keys)
        try allowance.spend(RESPValue.framing, times: count)
        var moved: [Int: Int] = [:]
        let positions = (0 ..< count).map { place in
            let drawn = place + keys.random.below(size - place)
            let position = moved[drawn] ?? drawn
            moved[drawn] = moved[place] ?? place
            return position
        }
        return try members.pairs(at: positions)
    }

    /// Each element is read once, however often it is drawn.
    private static func repeating(
        _ count: Int, of members: Members, _ showsValues: Bool, _ keys: Keyspace
    ) throws(RESPError) -> [RedisPair] {
        let size = members.count
        guard size > 0 else { return [] }
        var allowance = Allowance(keys)
        try allowance.spend(RESPValue.framing * (showsValues ? 2 : 1), times: count)
        let drawn = (0 ..< count).map { _ in keys.random.below(size) }
        let positions = Set(drawn).sorted()
        let found = Dictionary(uniqueKeysWithValues: zip(positions, try members.pairs(at: positions)))
        for position in drawn {
            guard let pair = found[position] else { continue }
            try allowance.spend(pair.name.readableBytes + (showsValues ? pair.value.readableBytes : 0))
        }
        return drawn.compactMap { found[$0] }
    }
}

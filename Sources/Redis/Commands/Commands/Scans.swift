// SSCAN, HSCAN and ZSCAN. As in Redis, a pattern filters a page after it is read, so a page may be empty.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Scans {
    static let commands: [DataCommand] = [
        scan("HSCAN", .hash, .hash, "Fields and values, a page at a time") { [.bulk($0.name), .bulk($0.value)] },
        scan("SSCAN", .set, .set, "Members, a page at a time") { [.bulk($0.name)] },
        scan("ZSCAN", .sortedSet, .sortedSet, "Members and scores, a page at a time") {
            [.bulk($0.name), .string($0.scored.score.redisText)]
        },
    ]

    private static func scan(
        _ name: String, _ group: CommandGroup, _ family: RedisFamily, _ summary: String,
        _ parts: @escaping @Sendable (RedisPair) -> [RESPValue]
    ) -> DataCommand {
        .onKeys(name, "key cursor [MATCH pattern] [COUNT count]", group, .reads, summary) {
            (keys, arguments) throws(RESPError) in
            let cursor = try arguments.cursor(2)
            guard try keys.has(arguments[1]) else { return .array([.string("0"), .array([])]) }
            let (members, options) = (try keys.members(arguments[1], family), try options(arguments))
            let (pairs, next) = try members.scan(from: cursor, count: options.count)
            let matching = pairs.filter { options.pattern?.matches($0.name) ?? true }
            return .array([.string("\(next)"), .array(matching.flatMap(parts))])
        }
    }

    private static func options(_ arguments: Arguments) throws(RESPError) -> (pattern: Pattern?, count: Int) {
        var (pattern, count): (ByteBuffer?, Int) = (nil, 10)
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "MATCH": pattern = try reader.value()
            case "COUNT": count = Int(try reader.whole())
            default: throw .syntax
            }
            guard count > 0 else { throw .syntax }
        }
        return (try pattern.map(Pattern.init), count)
    }
}

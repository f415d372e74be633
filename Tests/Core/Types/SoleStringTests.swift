// The short ways for a key that is one string lead where the long ones do.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRedisTypes
@testable import CoterieTypes

@Suite struct SoleStringTests {
    private static let end = WallTime(milliseconds: 1_000)
    private static let assignments: [RedisOperation] = [
        .assign("1"), .assign(""), .assign("2", .until(end)), .assign("", .until(end)), .assign("3", .kept),
    ]
    private static let others: [RedisOperation] = [
        .remove, .setLifetime(nil), .setLifetime(end), .add(RedisNumber(1 << 60), to: .string, isWhole: true),
    ]

    /// The first time is that of a clock which is behind the writer's.
    @Test(arguments: assignments + others, [1, 999, 1_000] as [Int64])
    func itIsAsIfDecoded(last: RedisOperation, time: Int64) throws {
        let now = WallTime(milliseconds: time)
        for first in Self.assignments + Self.others {
            var keeper = Keeper(1, RedisUnion.self)
            for operation in [first, last] { _ = try? keeper.perform(operation, at: 500) }
            let (object, value) = (keeper.object, try RedisUnion.value(of: keeper.object))
            let content = value.content(at: now)
            #expect(RedisUnion.end(of: object) == value.until)
            #expect(RedisUnion.isThere(object, at: now) == (content != .nothing))
            let plain = RedisUnion.plainString(of: object, at: now).map(RedisValue.Content.string)
            // A string that keeps a TTL has a continuation beside it.
            let isSole = Self.assignments.contains(last) && (last != .assign("3", .kept) || object.siblings.count == 1)
            #expect(plain ?? (isSole ? .nothing : content) == content)
            let occasion = Occasion(minter: keeper.identity, now: now)
            for operation in Self.assignments {
                var writer = try RedisWriter(object, .all, occasion)
                let change = (try? writer.perform(operation)).map { writer.change }
                #expect((try? RedisUnion.apply(operation, to: object, occasion)) == change)
            }
        }
    }

    @Test(arguments: assignments + others + [.assign("4", .forEver, .absent)])
    func onlyAnAssignmentThatAsksNothingOfTheKeyIgnoresExpiry(operation: RedisOperation) {
        let expected = Self.assignments.dropLast().contains(operation)
        #expect(RedisUnion.traits(of: operation).ignoresExpiry == expected)
        #expect(RedisUnion.traits(of: operation).ordering == (expected ? .ownersOnly : .ordered))
    }
}

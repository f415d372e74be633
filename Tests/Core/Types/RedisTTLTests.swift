// A key neither inherits nor outlives a TTL, whatever happens to it at the same time.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@Suite struct RedisTTLTests {
    /// The commands that add to a key.
    enum Command: CaseIterable {
        case incr, hset, hincrby, sadd, zadd, zincrby, pfadd, append, setrange, keepTTL

        static let additions: [Self] = [.incr, .hset, .hincrby, .sadd, .zadd, .zincrby, .pfadd]

        func adding(_ number: Int) -> RedisOperation {
            let (name, amount) = (ByteBuffer(string: "\(number)"), RedisNumber(Int64(number)))
            var sketch = DistinctSketch()
            sketch.insert(name)
            return switch self {
            case .incr: .add(amount, to: .string, isWhole: true)
            case .hset: .fields([RedisPair(name, name), RedisPair("shared", name)])
            case .hincrby: .add(amount, to: .field("f"), isWhole: true)
            case .sadd: .addMembers(ElementList(name))
            case .zadd: .scores([RedisScore(name, 1)])
            case .zincrby: .add(amount, to: .score("m"), isWhole: false)
            case .pfadd: .count(sketch)
            case .append: .append(name)
            case .setrange: .overwrite(at: number, name)
            case .keepTTL: .assign(name, .kept)
            }
        }

        /// The value of a new key.
        func alone(_ number: Int) throws -> RedisValue.Content {
            var fresh = Keeper(9, RedisUnion.self)
            try fresh.perform(adding(number))
            return try fresh.value.content
        }
    }

    private var a = Keeper(1, RedisUnion.self)
    private var b = Keeper(2, RedisUnion.self)

    private func time(_ milliseconds: Int64) -> WallTime { WallTime(milliseconds: milliseconds) }

    private func shown(_ keeper: Keeper<RedisUnion>, at now: Int64) throws -> RedisValue.Content {
        try RedisUnion.value(of: RedisUnion.withoutExpiredAdditions(keeper.object, at: time(now)))
            .content(at: time(now))
    }

    /// Both know a key that expires at 100; only `b` knows of a second write.
    private mutating func addUnderTTL(_ command: Command) throws {
        try a.perform(command.adding(1), at: 1)
        try a.perform(.setLifetime(time(100)), at: 2)
        b.merge(a)
        try b.perform(command.adding(2), at: 50)
    }

    @Test(arguments: Command.allCases, [false, true])
    mutating func aNewKeyInheritsNoTTLFromAnEmptiedOne(_ command: Command, hasExpired: Bool) throws {
        try a.perform(.addMembers(ElementList("x", "y")))
        try a.perform(.setLifetime(time(100)))
        b.merge(a)
        try a.perform(.take(ElementList("x"), from: .set))
        try b.perform(.take(ElementList("y"), from: .set))
        a.merge(b)
        #expect(RedisUnion.end(of: a.object) == .immediately)
        try a.perform(command.adding(3), at: hasExpired ? 150 : 50)
        #expect(try a.value == RedisValue(command.alone(3)))
    }

    @Test(arguments: Command.allCases)
    mutating func aNewKeyInheritsNoTTLThatWasSetBesideADelete(_ command: Command) throws {
        try a.perform(command.adding(1))
        b.merge(a)
        try a.perform(.remove)
        try b.perform(.setLifetime(time(100)))
        a.merge(b)
        try a.perform(command.adding(3), at: 50)
        #expect(try a.value == RedisValue(command.alone(3)))
    }

    @Test(arguments: Command.allCases)
    mutating func anAdditionExpiresWithTheTTLThatItsMinterKnew(_ command: Command) throws {
        try addUnderTTL(command)
        try a.perform(.end, at: 110)
        a.merge(b)
        #expect(try shown(a, at: 120) == .nothing)
        #expect(!RedisUnion.isThere(a.object, at: time(120)))
        try a.perform(.end, at: 120)
        #expect(!RedisUnion.isThere(a.object))
    }

    @Test(arguments: Command.allCases, [false, true])
    mutating func itDoesNotJoinTheNextKeyOfThatName(_ command: Command, hasTTL: Bool) throws {
        try addUnderTTL(command)
        try a.perform(command.adding(4), at: 110)
        if hasTTL { try a.perform(.setLifetime(time(900)), at: 111) }
        a.merge(b)
        #expect(try shown(a, at: 120) == command.alone(4))
        try a.perform(.end, at: 120)
        #expect(try a.value == RedisValue(command.alone(4), until: hasTTL ? time(900) : nil))
    }

    @Test(arguments: Command.allCases, [900, nil] as [Int64?])
    mutating func itStaysWhereTheTTLWasExtended(_ command: Command, until: Int64?) throws {
        try addUnderTTL(command)
        let added = try b.value.content
        try a.perform(.setLifetime(until.map(time)), at: 60)
        // Later than the first deadline.
        try a.perform(.setLifetime(until.map(time)), at: 200)
        a.merge(b)
        try a.perform(.end, at: 300)
        #expect(try shown(a, at: 300) == added)
        #expect(try a.value.until == until.map(time))
    }

    @Test mutating func itStaysWhereItsOwnSideExtendedTheTTL() throws {
        try addUnderTTL(.sadd)
        try b.perform(.setLifetime(time(900)), at: 60)
        try a.perform(.end, at: 110)
        a.merge(b)
        #expect(try shown(a, at: 120) == .set(["2"]))
    }

    @Test(arguments: Command.additions)
    mutating func anAdditionThatSurvivesADeleteIsANewKey(_ command: Command) throws {
        try addUnderTTL(command)
        try a.perform(.remove, at: 40)
        a.merge(b)
        #expect(try a.value.until == nil)
        #expect(RedisUnion.end(of: a.object) == .immediately)
        try a.perform(.end, at: 60)
        #expect(RedisUnion.end(of: a.object) == nil)
        #expect(try shown(a, at: 1_000) != .nothing)
    }

    @Test mutating func anExpiredAdditionIsRemovedOnlyOnceAMajorityWasRead() throws {
        try addUnderTTL(.sadd)
        try a.perform(.end, at: 110)
        a.merge(b)
        let occasion = Occasion(minter: a.identity, now: time(120), hasReadMajority: false)
        let object = a.object
        #expect(throws: TypeFault.behind(object.context)) { try RedisUnion.apply(.end, to: object, occasion) }
    }

    /// The one member that stands for the others in a projection may be the expired one.
    @Test mutating func aProjectionShowsTheKeyBesideAnExpiredAddition() throws {
        try addUnderTTL(.sadd)
        var c = Keeper(3, RedisUnion.self)
        c.merge(a)
        try c.perform(Command.sadd.adding(4), at: 110)
        let parts = [b, c].map { RedisUnion.projection(of: $0.object, onto: []) }
        #expect(RedisUnion.merge(parts[0], parts[1], onto: []) == nil)
        c.merge(b)
        #expect(RedisUnion.isThere(RedisUnion.projection(of: c.object, onto: []), at: time(120)))
    }

    @Test mutating func aCounterWithATTLStaysSmall() throws {
        try addUnderTTL(.incr)
        for _ in 0 ..< 100 { try b.perform(Command.incr.adding(1), at: 60) }
        #expect(b.object.siblings.count == 4, "two tallies, the TTL and one mark")
    }
}

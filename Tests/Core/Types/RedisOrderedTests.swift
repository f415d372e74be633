// Redis keys under ordered minters, alone and beside plain writes.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisTypes

@Suite struct RedisOrderedTests {
    private var holder = Keeper(2, RedisUnion.self, isOrdered: true)
    private var plain = Keeper(1, RedisUnion.self)

    private static let cells = [RedisCell.string, .field("f"), .score("m")]

    private static func add(_ number: Int64, to cell: RedisCell = .string) -> RedisOperation {
        .add(RedisNumber(number), to: cell, isWhole: cell.family != .sortedSet)
    }

    private static func count(_ element: Int) -> RedisOperation {
        var sketch = DistinctSketch()
        sketch.insert(ByteBuffer(string: "\(element)"))
        return .count(sketch)
    }

    private func number(_ cell: RedisCell, in keeper: Keeper<RedisUnion>) throws -> Double? {
        let state = try RedisState(keeper.object)
        if cell.family == .sortedSet { return state.score(of: cell.name) }
        return state.text(of: cell).flatMap { Double(String(buffer: $0)) }
    }

    @Test(arguments: cells) mutating func aSumStaysOneEntryThroughManyHolders(cell: RedisCell) throws {
        for life in 1 ... 20 as ClosedRange<UInt64> {
            var next = Keeper(UInt32(1 + life % 3), RedisUnion.self, life: 1 + life, isOrdered: true)
            next.merge(holder)
            try next.perform(Self.add(2, to: cell))
            holder = next
        }
        #expect(try number(cell, in: holder) == 40 && holder.object.siblings.count == 1)
        try holder.perform(.remove)
        #expect(holder.object.isTombstone)
    }

    @Test mutating func aSketchStaysOneEntryAndIsNotWrittenUnlessItChanges() throws {
        for element in 0 ..< 300 {
            try holder.perform(Self.count(element))
            try plain.perform(Self.count(element))
        }
        #expect(try holder.value == plain.value && holder.object.siblings.count == 1)
        #expect(try holder.perform(Self.count(7)) == nil)
    }

    /// The fold's anchor is one of the offers that the ordered write replaces.
    @Test(arguments: [true, false]) mutating func aFoldOfPlainOffersIsNotLost(isSeen: Bool) throws {
        for element in 0 ..< 20 { try plain.perform(Self.count(element)) }
        holder.merge(plain)
        #expect(try plain.fold())
        if isSeen { holder.merge(plain) }
        try holder.perform(Self.count(20))
        holder.merge(plain)
        try plain.perform(Self.count(20))
        #expect(try holder.value == plain.value && holder.object.siblings.count == 1)
    }

    /// As in a key that was stored before there were ordered commands, or that another client writes with `ordered=off`.
    @Test(arguments: cells) mutating func talliesAreReplacedAndWhatWasMissedAddsOnTop(cell: RedisCell) throws {
        try plain.perform(Self.add(5, to: cell))
        holder.merge(plain)
        try holder.perform(Self.add(1, to: cell))
        var continued = plain
        try continued.perform(Self.add(10, to: cell))
        continued.merge(holder)
        #expect(try number(cell, in: continued) == 16)
        plain.merge(holder)
        #expect(try plain.fold() && number(cell, in: plain) == 6 && plain.object.siblings.count == 1)
    }

    /// The plain write's clock is far behind the holder's.
    @Test(
        arguments: [
            add(1), .append("0"), .overwrite(at: 0, "9"), .assign("x", .kept), .guarded(.string, .assign("x")),
            .guarded([], .setLifetime(WallTime(milliseconds: 2_000))), .guarded(.present, .remove),
            .guarded([], .addMembers(ElementList("m"), replacing: true)),
        ], [true, false])
    mutating func aMissedSetWins(operation: RedisOperation, hasTTL: Bool) throws {
        try plain.perform(.assign("1", hasTTL ? .until(WallTime(milliseconds: 3_000)) : .forEver), at: 10)
        holder.merge(plain)
        try plain.perform(.assign("missed"), at: 5)
        try holder.perform(operation, at: 1_000)
        holder.merge(plain)
        #expect(try holder.value == RedisValue(.string("missed")))
    }

    @Test(arguments: [true, false]) mutating func aMissedAssignmentWinsATieOfRanks(isField: Bool) throws {
        func assign(_ value: ByteBuffer) -> RedisOperation {
            isField ? .fields([RedisPair("f", value)]) : .assign(value)
        }
        let cell = isField ? RedisCell.field("f") : .string
        var other = Keeper(3, RedisUnion.self)
        try other.perform(assign("1"), at: 10)
        try plain.perform(assign("7"), at: 10)
        holder.merge(other)
        try holder.perform(Self.add(1, to: cell), at: 1_000)
        holder.merge(plain)
        #expect(try number(cell, in: holder) == 7)
        if isField { #expect(try RedisTable(of: .hash, in: holder.object).texts == ["7"]) }
    }

    @Test mutating func anIncrementKeepsTheTTLAndBeginsAnewAfterIt() throws {
        try holder.perform(Self.add(1), at: 10)
        try holder.perform(.guarded([], .setLifetime(WallTime(milliseconds: 100))), at: 20)
        for _ in 0 ..< 5 { try holder.perform(Self.add(1), at: 30) }
        #expect(try holder.value == RedisValue(.string("6"), until: WallTime(milliseconds: 100)))
        #expect(holder.object.siblings.count == 2)
        try holder.perform(Self.add(1), at: 100)
        #expect(try holder.value == RedisValue(.string("1")) && holder.object.siblings.count == 1)
    }

    /// The new string has the rank 0, which must not pass for a time before the old deadline.
    @Test mutating func aMissedIncrementExpiresWithItsKeyAndDoesNotJoinTheNextOne() throws {
        try holder.perform(.assign("1", .until(WallTime(milliseconds: 100)), .absent), at: 10)
        plain.merge(holder)
        try plain.perform(Self.add(50), at: 20)
        #expect(RedisUnion.end(of: plain.object) == WallTime(milliseconds: 100))
        try holder.perform(.assign("2", .until(WallTime(milliseconds: 900)), .absent), at: 200)
        holder.merge(plain)
        let seen = RedisUnion.withoutExpiredAdditions(holder.object, at: WallTime(milliseconds: 200))
        #expect(try RedisUnion.value(of: seen).content == .string("2"))
    }

    @Test mutating func numbersHaveTheLimitsOfOneRedis() throws {
        try holder.perform(Self.add(.min))
        for _ in 0 ..< 2 { try holder.perform(Self.add(.max)) }
        #expect(try holder.value.content == .string("9223372036854775806"))
        #expect(throws: TypeFault.refused(RedisUnion.Refusal.overflow)) { try holder.perform(Self.add(2)) }
        try holder.perform(.remove)
        for amount in [0.1, 0.2] { try holder.perform(.addToScore(of: "m", amount, [])) }
        #expect(try number(.score("m"), in: holder) == 0.1 + 0.2)
        try holder.perform(.addToScore(of: "m", .infinity, []))
        #expect(throws: TypeFault.refused(RedisUnion.Refusal.notScore)) {
            try holder.perform(.addToScore(of: "m", -.infinity, []))
        }
    }

    @Test(arguments: [true, false]) mutating func aPopRemovesItsCountAndAnyMemberCanBeDrawn(isPaged: Bool)
        throws
    {
        let members = (0 ..< 10).map { ByteBuffer(string: "\($0)") }
        try holder.perform(.addMembers(ElementList(members)))
        if isPaged { holder.page() }
        var drawn: Set<ByteBuffer> = []
        for seed in 0 ..< 40 as Range<UInt64> {
            var copy = holder
            try copy.perform(.pop(count: 3, seed: seed))
            let popped = Set(members).subtracting(RedisNames(of: .set, in: copy.object))
            #expect(popped.count == 3)
            drawn.formUnion(popped)
        }
        #expect(drawn.count == members.count)
    }
}

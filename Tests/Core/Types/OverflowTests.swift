// Sums at the ends of 64 bits, and the form in which numbers are shown.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@Suite struct OverflowTests {
    private let range = "a counter holds \(Int64.min) to \(Int64.max)"

    @Test(arguments: [Int64.max, .min], [false, true])
    func anAdditionThatWouldOverflowIsRefused(end: Int64, isPaged: Bool) throws {
        var a = Keeper(1, ReplicatedCounter.self)
        try a.perform(.add(end), as: 1)
        if isPaged { a.page() }
        for amount in [end, end.signum()] {
            #expect(throws: TypeFault.refused("adding \(amount) to \(end) would overflow: \(range)")) {
                try a.perform(.add(amount))
            }
        }
        #expect(try a.perform(.add(end), as: 1) == nil, "a retry is recognised, not refused")
        try a.perform(.add(-end.signum()))
        try a.perform(.add(end.signum()))
        #expect(try a.value == end)
    }

    @Test func aFoldedSumCannotOverflowEither() throws {
        var a = Keeper(1, ReplicatedCounter.self)
        for amount in [.max - 4, 1, 1, 1, 1] as [Int64] { try a.perform(.add(amount)) }
        #expect(try a.fold())
        a.page()
        #expect(throws: TypeFault.self) { try a.perform(.add(1)) }
    }

    @Test func aConcurrentOverflowIsAnErrorUntilItIsTakenBack() throws {
        var all = (1 ... 3).map { Keeper(UInt32($0), ReplicatedCounter.self) }
        for place in all.indices { try all[place].perform(.add(.max)) }
        var a = all[0]
        for other in all { a.merge(other) }
        let why = "the counter has overflowed to 27670116110564327421, and \(range): update it back into that range"
        #expect(throws: TypeFault.refused(why)) { try a.value }
        #expect(throws: TypeFault.self) { try a.perform(.add(1)) }
        for _ in 0 ..< 2 { try a.perform(.add(-.max)) }
        #expect(try a.value == .max)
    }

    @Test func aCounterInAMapDoesTheSame() throws {
        var (a, b) = (Keeper(1, ReplicatedMap.self), Keeper(2, ReplicatedMap.self))
        func add(_ amount: Int64) -> MapOperation {
            .update("inner", ReplicatedMap.self, .update("n", ReplicatedCounter.self, .add(amount)))
        }
        try a.perform(add(.max))
        #expect(throws: TypeFault.self) { try a.perform(add(1)) }
        try b.perform(add(1))
        a.merge(b)
        let fault = #expect(throws: TypeFault.self) { try a.value }
        #expect(fault?.description.hasPrefix("in the field \"n\" the counter has overflowed to 92233") == true)
        try a.perform(add(-1))
        #expect(try a.value.value("inner", ReplicatedMap.self)?.value("n", ReplicatedCounter.self) == .max)
    }

    @Test func aBoundedCounterDoesTheSame() throws {
        let most = Int64.max / 4
        var all = (1 ... 5).map { Keeper(UInt32($0), BoundedCounter.self) }
        for place in all.indices { try all[place].perform(.add(most)) }
        var late = Keeper(6, BoundedCounter.self)
        for other in all.prefix(4) { late.merge(other) }
        #expect(throws: TypeFault.self) { try late.perform(.add(4)) }
        var a = all[0]
        for other in all { a.merge(other) }
        #expect(throws: TypeFault.self) { try a.value }
        try a.perform(.take(most))
        #expect(try a.value.amount == 4 * most)
    }

    @Test(arguments: [RedisCell.string, .field("f"), .score("m")])
    func concurrentRedisAdditionsAreShownExactly(_ cell: RedisCell) throws {
        var (a, b) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        let addition = RedisOperation.add(RedisNumber(.max), to: cell, isWhole: cell.family != .sortedSet)
        try a.perform(addition)
        #expect(throws: TypeFault.refused(RedisUnion.Refusal.overflow)) { try a.perform(addition) }
        try b.perform(addition)
        a.merge(b)
        let state = try RedisState(a.object)
        if cell.family == .sortedSet {
            #expect(state.score(of: "m") == 2 * Double(Int64.max))
        } else {
            #expect(state.text(of: cell) == "18446744073709551614")
        }
    }

    @Test(arguments: [RedisCell.string, .field("f")], [[1, -1], [0]] as [[Int64]])
    func aNumberThatWasAddedToHasItsUsualForm(_ cell: RedisCell, amounts: [Int64]) throws {
        var a = Keeper(1, RedisUnion.self)
        try a.perform(cell == .string ? .assign("3.0") : .fields([RedisPair("f", "3.0")]))
        #expect(try RedisState(a.object).text(of: cell) == "3.0")
        for amount in amounts { try a.perform(.add(RedisNumber(amount), to: cell, isWhole: false)) }
        #expect(try RedisState(a.object).text(of: cell) == "3")
        #expect(try RedisTable(of: .hash, in: a.object).texts == (cell == .string ? [] : ["3"]))
        try a.perform(.add(RedisNumber(1), to: cell, isWhole: true))
        #expect(try RedisState(a.object).text(of: cell) == "4")
    }
}

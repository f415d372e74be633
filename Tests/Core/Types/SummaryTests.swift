// Maxima, minima and sketches: a removal takes what it saw, and nothing else.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

private func pfadd(_ elements: String...) -> RedisOperation {
    var sketch = DistinctSketch()
    for element in elements { sketch.insert(ByteBuffer(string: element)) }
    return .count(sketch)
}

private func pfcount(_ object: CausalObject, at time: Int64 = 0) throws -> UInt64 {
    let now = WallTime(milliseconds: time)
    let value = try RedisUnion.value(of: RedisUnion.withoutExpiredAdditions(object, at: now))
    if case .sketch(let sketch) = value.content(at: now) { return sketch.estimate }
    return 0
}

@Suite struct SummaryTests {
    /// The value after one replica deletes the `old` operations while another performs `new`.
    private func survivor<T: ReplicatedType>(
        _ type: T.Type, old: [T.Operation], new: T.Operation, folds: Bool
    ) throws -> T.Value {
        var (a, b) = (Keeper(1, type), Keeper(2, type))
        for operation in old { try a.perform(operation) }
        b.merge(a)
        b.delete()
        if folds { #expect(try a.fold()) }
        try a.perform(new)
        a.merge(b)
        #expect(a.object.siblings.count == 1, "\(a.object)")
        return try a.value
    }

    @Test(arguments: [false, true]) func anOfferBringsNothingBackThatADeleteSaw(folds: Bool) throws {
        #expect(try survivor(ReplicatedMaximum.self, old: [9, 8, 7, 6], new: 1, folds: folds) == 1)
        #expect(try survivor(ReplicatedMinimum.self, old: [1, 2, 3, 4], new: 9, folds: folds) == 9)
        let old = (["a", "b", "c", "d"] as [ByteBuffer]).map { DistinctAddition($0) }
        #expect(try survivor(DistinctCount.self, old: old, new: DistinctAddition("e"), folds: folds) == 1)
    }

    @Test func anOfferBringsNothingBackToARemovedField() throws {
        var (a, b) = (Keeper(1, ReplicatedMap.self), Keeper(2, ReplicatedMap.self))
        var expected = Keeper(3, ReplicatedMap.self)
        try a.perform(.update("best", ReplicatedMaximum.self, 9))
        b.merge(a)
        try b.perform(MapOperation(removes: [Field("best", ReplicatedMaximum.self)]))
        try a.perform(.update("best", ReplicatedMaximum.self, 1))
        try expected.perform(.update("best", ReplicatedMaximum.self, 1))
        a.merge(b)
        #expect(try a.value == expected.value)
    }

    /// The element `a` changes nothing where it is added again, and must survive all the same.
    @Test(arguments: ["a", "new"]) func pfaddBesideDelKeepsItsOwnElementAlone(element: String) throws {
        var (a, b) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        for old in ["a", "b", "c", "d", "e"] { try a.perform(pfadd(old)) }
        b.merge(a)
        try b.perform(.remove)
        #expect(try a.fold())
        let event = try #require(try a.perform(pfadd(element)))
        #expect(RedisUnion.added(by: event.run.last, count: 1, in: a.object) == (element == "new" ? 1 : 0))
        a.merge(b)
        #expect(try pfcount(a.object) == 1)
    }

    @Test func aFoldedSketchExpiresWithItsKey() throws {
        var (a, b) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        try a.perform(pfadd("a"))
        try a.perform(.setLifetime(WallTime(milliseconds: 100)))
        b.merge(a)
        for element in ["b", "c", "d", "e"] { try a.perform(pfadd(element), at: 50) }
        #expect(try a.fold())
        try b.perform(.end, at: 101)
        a.merge(b)
        #expect(try pfcount(a.object, at: 101) == 0)
        let event = try #require(try a.perform(pfadd("b"), at: 102))
        #expect(RedisUnion.added(by: event.run.last, count: 1, in: a.object) == 1)
        #expect(try pfcount(a.object, at: 102) == 1)
    }

    @Test func aRisingMaximumStaysOneEntry() throws {
        var a = Keeper(1, ReplicatedMaximum.self)
        for number in 1 ... 100 as ClosedRange<Int64> { try a.perform(number) }
        #expect(try a.value == 100 && a.object.siblings.count == 1)
    }

    @Test func oneFoldTakesInEarlierIncarnations() throws {
        var a = Keeper(1, ReplicatedMinimum.self)
        for life in 0 ..< 5 as Range<Int64> {
            a = a.reborn(with: a.object)
            for number in 1 ... 10 as ClosedRange<Int64> { try a.perform(10 * life + number) }
            #expect(try a.fold(isOver: true))
        }
        #expect(try a.value == 1 && a.object.siblings.count == 2)
    }

    @Test func onlyAClosingIsBookkeeping() throws {
        var (a, map) = (Keeper(1, ReplicatedMaximum.self), Keeper(1, ReplicatedMap.self))
        for number in [9, 8, 7, 6] as [Int64] {
            try a.perform(number)
            try map.perform(.update("m", ReplicatedMaximum.self, number))
        }
        #expect(try a.foldOneStep() && map.foldOneStep())
        #expect(a.object.siblings.map(ReplicatedMaximum.isBookkeeping) == [false, false, false, false, true])
        #expect(map.object.siblings.map(ReplicatedMap.isBookkeeping) == [false, false, false, false, true])
        #expect(try a.fold() && !a.object.siblings.contains(where: ReplicatedMaximum.isBookkeeping))
    }
}

// Maps, by the stories that maps have failed in.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@Suite struct MapTests {
    private var a = Keeper(1, ReplicatedMap.self)
    private var b = Keeper(2, ReplicatedMap.self)

    /// INV 9, after riak_dt issue 92.
    @Test mutating func removingAFieldTakesWhatWasSeenOfItAndAConcurrentUpdateStays() throws {
        try a.perform(.update("k", ReplicatedCounter.self, .add(5)))
        b.merge(a)
        try a.perform(.remove("k", ReplicatedCounter.self))
        try b.perform(.update("k", ReplicatedCounter.self, .add(1)))
        a.merge(b)
        #expect(try a.value.value("k", ReplicatedCounter.self) == 1)
    }

    @Test mutating func removingAMapTakesWhatIsBelowItThatWasSeen() throws {
        func inner<T: ReplicatedType>(_ name: String, _ type: T.Type, _ operation: T.Operation) -> MapOperation {
            .update("cart", ReplicatedMap.self, .update(name, type, operation))
        }
        try a.perform(inner("milk", ReplicatedCounter.self, .add(2)))
        try a.perform(inner("tags", ReplicatedSet.self, .add("cold", "white")))
        b.merge(a)
        try a.perform(.remove("cart", ReplicatedMap.self))
        #expect(try a.value == MapValue([]))
        try b.perform(inner("milk", ReplicatedCounter.self, .add(1)))
        try b.perform(inner("tags", ReplicatedSet.self, .add("cold")))
        a.merge(b)
        let cart = try #require(try a.value.value("cart", ReplicatedMap.self))
        #expect(try cart.value("milk", ReplicatedCounter.self) == 1)
        #expect(try cart.value("tags", ReplicatedSet.self) == ["cold"])
        #expect(cart.entries.count == 2)
    }

    /// The first few are told apart in another way than the others, and each name here begins with the one before.
    @Test mutating func eachOfManyFieldsHasItsOwnUpdates() throws {
        let names = (1 ... 20).map { String(repeating: "n", count: $0) }
        for name in names + names.reversed() {
            try a.perform(.update(name, ReplicatedCounter.self, .add(Int64(name.count))))
            try b.perform(.update(name, ReplicatedCounter.self, .add(100)))
        }
        a.merge(b)
        #expect(try a.value.entries.count == names.count)
        for name in names { #expect(try a.value.value(name, ReplicatedCounter.self) == Int64(2 * name.count + 200)) }
    }

    /// Each level is looked at once: with two looks at each this would never end.
    @Test mutating func mapsWithinMapsAreRefusedAtOnceWhereTheyAreTooDeep() throws {
        var operation = MapOperation.update("n", ReplicatedCounter.self, .add(1))
        for _ in 0 ..< 80 { operation = .update("m", ReplicatedMap.self, operation) }
        #expect(!ReplicatedMap.mayRepeat(operation) && !ReplicatedMap.needsOwner(operation))
        #expect(throws: TypeFault.self) { try a.perform(operation) }
    }

    /// What an operation has removed its updates do not see any more.
    @Test mutating func aFieldIsRemovedBeforeItIsUpdated() throws {
        let field = Field("s", ReplicatedSet.self)
        for name in ["a", "s", "z"] { try a.perform(.update(name, ReplicatedSet.self, .add("old"))) }
        let update = MapOperation.Update(field, SetOperation.add("new").canonicalBytes())
        try a.perform(MapOperation(removes: [field], updates: [update]))
        #expect(try a.value.value("s", ReplicatedSet.self) == ["new"])
        #expect(try a.value.value("a", ReplicatedSet.self) == ["old"])
        #expect(try a.value.value("z", ReplicatedSet.self) == ["old"])
    }

    @Test mutating func oneNameMayHaveSeveralTypes() throws {
        try a.perform(.update("k", ReplicatedCounter.self, .add(5)))
        try a.perform(.update("k", ReplicatedRegister.self, "five"))
        try a.perform(.remove("k", ReplicatedCounter.self))
        #expect(try a.value.value("k", ReplicatedCounter.self) == nil)
        #expect(try a.value.value("k", ReplicatedRegister.self) == "five")
    }

    @Test mutating func oneOperationChangesManyFieldsUnderOneRun() throws {
        let field = Field("k", ReplicatedCounter.self)
        try a.perform(.update("k", ReplicatedCounter.self, .add(5)))
        let event = try #require(
            try a.perform(
                MapOperation(
                    removes: [field],
                    updates: [
                        .init(field, CounterOperation.add(2).canonicalBytes()),
                        .init(Field("f", ReplicatedFlag.self), true.canonicalBytes()),
                    ])))
        #expect(event.run == DotRun(Dot(a.identity, 2), count: 2) && event.dropped == [Dot(a.identity, 1)])
        #expect(try a.value.value("k", ReplicatedCounter.self) == 2)
        #expect(try a.value.value("f", ReplicatedFlag.self) == true)
    }

    @Test mutating func aRetriedUpdateOfACounterCountsOnceWithAllThatCameWithIt() throws {
        let update = MapOperation(updates: [
            .init(Field("k", ReplicatedCounter.self), CounterOperation.add(2).canonicalBytes()),
            .init(Field("s", ReplicatedSet.self), SetOperation.add("x").canonicalBytes()),
        ])
        try a.perform(update, as: 1)
        b.merge(a)
        #expect(try b.perform(update, as: 1) == nil)
        #expect(b.object == a.object)
    }

    /// However often an operation names a field: its updates do what they would one after the other, each having seen what the first one has.
    @Test(arguments: 0 ..< 10 as Range<UInt64>) func noUpdateOfAFieldIsLost(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        func update() -> MapOperation {
            let (number, text) = (Int64(draws.below(1_000)), ByteBuffer(string: "\(draws.below(5))"))
            return switch draws.below(12) {
            case 0: .update("f", ReplicatedCounter.self, .add(number))
            case 1: .update("f", ReplicatedSet.self, draws.chance(1, in: 2) ? .add(text) : .remove(text))
            case 2: .update("f", GrowOnlySet.self, ElementList(text))
            case 3: .update("f", DistinctCount.self, DistinctAddition(text))
            case 4: .update("f", ReplicatedRegister.self, text)
            case 5: .update("f", ReplicatedFlag.self, draws.chance(1, in: 2))
            case 6: .update("f", ReplicatedMaximum.self, number)
            case 7: .update("f", ReplicatedMinimum.self, number)
            case 8: .update("f", ReplicatedMap.self, .remove("f", ReplicatedCounter.self))
            default: .update("f", ReplicatedMap.self, update())
            }
        }
        var together = Keeper(1, ReplicatedMap.self)
        for _ in 0 ..< 5 {
            let parts = (0 ..< 30).map { _ in update() }
            var apart = together
            for part in parts { try apart.perform(part, seen: together.object.context) }
            let sent = MapOperation(updates: parts.flatMap(\.updates)).canonicalBytes()
            try together.perform(MapOperation(decoding: sent, as: "all parts"))
            try #require(try together.value == apart.value)
        }
    }

    @Test(arguments: [CounterOperation.reset, .add(.max)])
    mutating func updatesThatCannotBeOneAreRefused(second: CounterOperation) {
        let updates = [.add(1), second].flatMap { MapOperation.update("k", ReplicatedCounter.self, $0).updates }
        let fault = #expect(throws: TypeFault.self) { try a.perform(MapOperation(updates: updates)) }
        #expect(fault == .refused("the 2 updates of the field k:counter cannot be one: send them apart"))
    }

    @Test(arguments: [false, true]) func aLongNameIsNotRepeatedBeyondTheLimit(isRemoval: Bool) throws {
        let (name, parts) = (String(repeating: "n", count: 1_000), (0 ..< 10).map { ByteBuffer(string: "\($0)") })
        let operation: MapOperation =
            isRemoval
            ? .update(name, ReplicatedMap.self, MapOperation(removes: parts.map { Field($0, type: "flag") }))
            : .update(name, ReplicatedSet.self, SetOperation(adds: parts))
        func apply(limit: Int) throws(TypeFault) {
            let occasion = Occasion(minter: a.identity, now: WallTime(milliseconds: 1), maxObjectBytes: limit)
            _ = try ReplicatedMap.apply(operation, to: a.object, occasion)
        }
        try apply(limit: 11_000)
        let fault = #expect(throws: TypeFault.self) { try apply(limit: 10_000) }
        #expect(fault?.description.hasSuffix("10000 bytes (limits.maxObjectBytes): use shorter names") == true)
    }

    @Test mutating func countersWithinMapsFoldEachByItself() throws {
        for _ in 0 ..< 10 {
            try a.perform(.update("k", ReplicatedCounter.self, .add(1)))
            try a.perform(.update("l", ReplicatedCounter.self, .add(2)))
        }
        b.merge(a)
        #expect(try a.fold())
        #expect(a.object.siblings.count == 4)
        try b.perform(.remove("k", ReplicatedCounter.self))
        a.merge(b)
        #expect(try a.value.value("k", ReplicatedCounter.self) == nil)
        #expect(try a.value.value("l", ReplicatedCounter.self) == 20)
        #expect(a.object.siblings.count == 2)
    }

    @Test mutating func anUnknownTypeOfAFieldIsNamedWithThoseThatAreKnown() throws {
        let field = Field("k", type: "wheel")
        let fault = #expect(throws: TypeFault.self) { try a.perform(MapOperation(updates: [.init(field, "")])) }
        #expect(
            fault?.description
                == "there is no type \"wheel\"; known are: counter, flag, gset, hll, map, max, min, register, set")
    }

    @Test mutating func aPathHasAnEnd() throws {
        var operation = MapOperation.update("f", ReplicatedFlag.self, true)
        for _ in 0 ..< 15 { operation = .update("m", ReplicatedMap.self, operation) }
        try a.perform(operation)
        operation = .update("m", ReplicatedMap.self, operation)
        let fault = #expect(throws: TypeFault.self) { try a.perform(operation) }
        #expect(fault?.description == "maps within maps: at most 16 fields make a path")
    }
}

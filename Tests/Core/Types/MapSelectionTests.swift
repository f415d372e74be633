// What is done by the fields of a map that were selected is what would be done by all.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieTypes

@Suite struct MapSelectionTests {
    private let names = ["", "a", String(repeating: "a", count: 200)]

    private func operation(_ draws: inout SeededGenerator) -> MapOperation {
        let parts = (0 ... draws.below(3)).map { _ -> MapOperation in
            let name = names[draws.below(names.count)]
            return switch draws.below(20) {
            case 0: .remove(name, ReplicatedMap.self)
            case 1: .remove(name, ReplicatedCounter.self)
            case 2: .update(name, ReplicatedRegister.self, "v")
            case 3: .update(name, ReplicatedSet.self, draws.chance(1, in: 2) ? .add("x") : .remove("x"))
            case 4 ..< 8: .update(name, ReplicatedMap.self, operation(&draws))
            default: .update(name, ReplicatedCounter.self, .add(1))
            }
        }
        return MapOperation(removes: parts.flatMap(\.removes), updates: parts.flatMap(\.updates))
    }

    @Test(arguments: 0 ..< 10 as Range<UInt64>) func aSelectionIsAsGoodAsTheWhole(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        var keepers = [Keeper(1, ReplicatedMap.self), Keeper(2, ReplicatedMap.self)]
        for _ in 0 ..< 150 {
            let place = draws.below(2)
            if draws.chance(1, in: 6) { keepers[place].merge(keepers[1 - place]) }
            if draws.chance(1, in: 8) { _ = try keepers[place].foldOneStep() }
            if seed.isMultiple(of: 2) { keepers[place].page() }
            let (object, operation) = (keepers[place].object, operation(&draws))
            var joined = object.merged(with: keepers[1 - place].object)
            if seed.isMultiple(of: 2) { joined.page(by: ReplicatedMap.self) }
            var inParts = joined
            try #require(ReplicatedMap.settle(&inParts, since: object) == ReplicatedMap.settle(&joined))
            try #require(inParts == joined)
            let occasion = Occasion(minter: keepers[place].identity, now: WallTime(milliseconds: 1))
            var whole = MapWriter(try MapLeaves(ReplicatedFields.self, of: object), occasion)
            try whole.perform(operation)
            try #require(try ReplicatedMap.apply(operation, to: object, occasion) == whole.change)
            if !operation.removes.isEmpty {
                let named = try keepers[place].value.entries.filter { operation.removes.contains($0.field) }
                try #require(try ReplicatedMap.value(of: object, fields: operation.removes).entries == named)
            }
            try keepers[place].perform(operation)
        }
    }

    /// Behind the first step of a fold there is a closing, behind the second one a sum.
    @Test(arguments: [1, 2], [false, true]) func whatIsLeftOfAFoldIsSettled(steps: Int, isPaged: Bool) throws {
        var (a, b) = (Keeper(1, ReplicatedMap.self), Keeper(2, ReplicatedMap.self))
        for _ in 0 ..< 5 {
            try a.perform(.update("m", ReplicatedMap.self, .update("k", ReplicatedCounter.self, .add(1))))
        }
        b.merge(a)
        for _ in 0 ..< steps { #expect(try a.foldOneStep()) }
        let removal = try #require(try b.perform(.remove("m", ReplicatedMap.self)))
        if isPaged { a.page() }
        var told = a.object
        told.apply(removal)
        AnyReplicatedType(ReplicatedMap.self).settle(&told, since: a.object)
        #expect(told.isTombstone)
        a.merge(b)
        #expect(a.object.isTombstone)
    }

    @Test func aMapIsThereWhereAnyFieldIs() throws {
        var keeper = Keeper(1, ReplicatedMap.self)
        #expect(!ReplicatedMap.isThere(keeper.object))
        try keeper.perform(.update("first", ReplicatedCounter.self, .add(1)), as: 1)
        #expect(ReplicatedMap.isThere(keeper.object))
        try keeper.perform(.update("first", ReplicatedCounter.self, .reset))
        #expect(!keeper.object.isTombstone && !ReplicatedMap.isThere(keeper.object))
        try keeper.perform(.update("second", ReplicatedRegister.self, "v"))
        #expect(ReplicatedMap.isThere(keeper.object))
    }

    /// To decode more would only be slow.
    @Test func littleIsDecodedOfALargeMap() throws {
        func within(_ operation: MapOperation) -> MapOperation { .update("m", ReplicatedMap.self, operation) }
        var keeper = Keeper(1, ReplicatedMap.self)
        for number in 0 ..< 100 {
            try keeper.perform(within(.update("\(number)", ReplicatedRegister.self, "v")))
            try keeper.perform(within(.update("\(number % 10)", ReplicatedCounter.self, .add(1))))
        }
        #expect(try keeper.fold())
        keeper.page()
        let operation = within(.update("7", ReplicatedRegister.self, "w"))
        #expect(try ReplicatedMap.leaves(of: keeper.object, for: operation).indices.count == 1)
        #expect(try ReplicatedMap.unsettledLeaves(of: keeper.object) == nil)
        #expect(try ReplicatedMap.foldingLeaves(of: keeper.object).indices.count == 10)
        let before = keeper.object
        try keeper.perform(within(.update("7", ReplicatedCounter.self, .add(1))))
        #expect([nil, before].map { ReplicatedMap.doubtful(in: keeper.object, since: $0).count } == [10, 1])
    }
}

// What is told and done by the part of a key that was selected is what the whole would tell and do.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRedisTypes
@testable import CoterieTypes

@Suite struct RedisSelectionTests {
    private let names = (["", String(repeating: "long", count: 50)] + (0 ..< 5).map { "n\($0)" }).map {
        ByteBuffer(string: $0)
    }

    private func operation(on family: RedisFamily, _ draws: inout SeededGenerator) -> RedisOperation {
        let some = (0 ... draws.below(3)).map { _ in names[draws.below(names.count)] }
        switch (draws.below(20), family) {
        case (0, _): return draws.chance(1, in: 3) ? .assign("7") : .remove
        case (1, _):
            let expiry = RedisOperation.setLifetime(WallTime(milliseconds: 1 << 50))
            return draws.chance(1, in: 2) ? .guarded([], expiry) : expiry
        case (2 ..< 6, _): return .take(ElementList(some), from: family)
        case (let drawn, .set): return .addMembers(ElementList(some), replacing: drawn == 6)
        case (6 ..< 12, _):
            let number = RedisNumber(ByteBuffer(string: draws.chance(1, in: 8) ? "0" : "-\(draws.below(100_000)).25"))!
            return .add(number, to: RedisCell(family: family, name: some[0]), isWhole: false)
        case (let drawn, _):
            let plain: RedisOperation =
                family == .hash
                ? .fields(some.map { RedisPair($0, ["1", "2.5", "word", ""][drawn % 4]) })
                : .scores(some.map { RedisScore($0, Double(drawn % 3)) })
            return drawn < 15 ? .guarded(.absent, plain) : plain
        }
    }

    /// Owners that seldom hear of each other make keys of several families at once.
    @Test(arguments: 0 ..< 30 as Range<UInt64>) func aSelectionIsAsGoodAsTheWhole(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        var keepers = [Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self)]
        let families: [RedisFamily] = [.hash, .set, .sortedSet]
        for _ in 0 ..< 150 {
            let place = draws.below(2)
            if draws.chance(1, in: 6) { keepers[place].merge(keepers[1 - place]) }
            if seed.isMultiple(of: 2) { keepers[place].page() }
            let object = keepers[place].object
            let whole = try RedisState(object)
            for name in names { try compare(RedisState(object, .named([name])), with: whole, name) }
            try compareProjections(of: keepers.map(\.object))
            for name in names { try compareMerges(of: keepers.map(\.object), name) }
            try compareCollections(of: object, with: RedisValue(whole).content)
            let family = families.first { $0 == whole.family && draws.chance(4, in: 5) } ?? families[draws.below(3)]
            let operation = operation(on: family, &draws)
            // Before the end of a lifetime, and behind it.
            for time: Int64 in [1, 1 << 51] {
                let occasion = Occasion(minter: keepers[place].identity, now: WallTime(milliseconds: time))
                let changes = [RedisSelection.all, operation.selection(on: occasion)].map { selection in
                    Result { () throws(TypeFault) in
                        var writer = try RedisWriter(object, selection, occasion)
                        try writer.perform(operation)
                        return writer.change
                    }
                }
                try #require(changes[0] == changes[1], "\(operation)")
            }
            _ = try? keepers[place].perform(operation, at: Int64(draws.below(3)))
        }
    }

    /// The law of `Projecting`; an object's projection agrees with itself at least.
    private func compareProjections(of objects: [CausalObject]) throws {
        let flat = try CausalObject(decoding: objects[0].encoded())
        for other in objects {
            var merged = objects[0].merged(with: other)
            RedisUnion.settle(&merged)
            let whole = try RedisState(merged)
            for name in names {
                let parts = [objects[0], other, flat].map { RedisUnion.projection(of: $0, onto: [name]) }
                try #require(parts[0] == parts[2])
                guard parts[0].liveDots == parts[1].liveDots else { continue }
                try compare(RedisState(parts[0]), with: whole, name)
            }
        }
    }

    private func compareMerges(of objects: [CausalObject], _ name: ByteBuffer) throws {
        var (whole, part) = (objects[0], RedisUnion.projection(of: objects[0], onto: [name]))
        for other in objects.dropFirst() {
            whole.merge(other)
            RedisUnion.settle(&whole)
            guard let both = RedisUnion.merge(part, RedisUnion.projection(of: other, onto: [name]), onto: [name]) else {
                return
            }
            part = both
            try compare(RedisState(part), with: RedisState(whole), name)
        }
    }

    private func compare(_ part: RedisState, with whole: RedisState, _ name: ByteBuffer) throws {
        try #require(part.family == whole.family && part.until == whole.until)
        try #require(part.text(of: .field(name)) == whole.text(of: .field(name)))
        try #require(part.score(of: name) == whole.score(of: name))
        try #require(part.hasMember(name) == whole.hasMember(name))
    }

    private func compareCollections(of object: CausalObject, with content: RedisValue.Content) throws {
        func names(_ family: RedisFamily) -> [ByteBuffer] {
            RedisNames(of: family, in: object).sorted { $0.isOrderedBefore($1) }
        }
        switch content {
        case .hash(let pairs):
            try #require(names(.hash) == pairs.map(\.name))
            let table = try RedisTable(of: .hash, in: object)
            try #require(table.ascending().map { RedisPair(table.names[$0], table.texts[$0]) } == pairs)
        case .set(let members):
            try #require(names(.set) == members)
            let table = try RedisTable(of: .set, in: object)
            try #require(table.ascending().map { table.names[$0] } == members)
        case .sortedSet(let scores):
            try #require(names(.sortedSet).count == scores.count)
            let ranking = try RedisRanking(object)
            for (isReversed, all) in [(false, scores), (true, scores.reversed())] {
                for name in self.names {
                    try #require(ranking.rank(of: name, isReversed: isReversed) == all.firstIndex { $0.member == name })
                }
                for (offset, limit) in [(0, 0), (0, 1), (0, 2), (1, 2), (0, .max), (2, .max), (.max, .max)] {
                    let page = ranking.page(offset: offset, limit: limit, isReversed: isReversed, in: -50_000 ... 1)
                    try #require(
                        page == Array(all.filter { -50_000 ... 1 ~= $0.score }.dropFirst(offset).prefix(limit)))
                }
            }
        case .nothing, .string, .sketch, .list: break
        }
    }

    /// Of up to six places it is found by a division.
    @Test func aSumIsTheBinaryNumberNearestToItsDigits() throws {
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 5_000 {
            let text = "\(Int64(bitPattern: draws.next()) >> draws.below(64))e-\(draws.below(10))"
            try #require(RedisNumber(ByteBuffer(string: text))?.double == Double(text), "\(text)")
        }
    }

    /// To decode more would only be slow, and nothing else would tell.
    @Test(arguments: 0 ..< 5) func littleIsDecodedOfALargeKey(kind: Int) throws {
        var keeper = Keeper(1, RedisUnion.self)
        for number in 0 ..< 200 {
            let name = ByteBuffer(string: "name \(number)")
            let operations: [RedisOperation] = [
                .addMembers(ElementList([name])), .fields([RedisPair(name, "v")]), .scores([RedisScore(name, 1)]),
                .add(RedisNumber(1_000), to: .field(name), isWhole: true),
                .add(RedisNumber(1_000), to: .score(name), isWhole: false),
            ]
            try keeper.perform(operations[kind])
        }
        #expect(try RedisState(keeper.object, .outline).live.count == 1)
        #expect(try RedisState(keeper.object, .named(["name 7"])).live.count == 2)
        keeper.page()
        #expect(RedisUnion.candidates(in: keeper.object, named: NameTable(["name 7"])).count == 2)
    }
}

// Whoever reads a tally has all notes about it, and is spared the others.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRedisTypes
@testable import CoterieTypes

@Suite struct RedisNotesTests {
    private let names = (0 ..< 60).map { ByteBuffer(string: "n\($0)") }

    private func increment(_ name: ByteBuffer) -> RedisOperation {
        .add(RedisNumber(1), to: .score(name), isWhole: false)
    }

    /// Three owners add to few members and remove them, one or several at once, and seldom hear of each other.
    @Test(arguments: 0 ..< 20 as Range<UInt64>) func partsTellTheScoresOfTheWhole(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        var keepers = [1, 2, 301].map { Keeper($0, RedisUnion.self) }
        try keepers[0].perform(.scores(names.dropFirst(3).map { RedisScore($0, 2) }))
        for place in 1 ... 2 { keepers[place].merge(keepers[0]) }
        var ranking = try RedisRanking(CausalObject())
        var conclusive = 0
        for _ in 0 ..< 100 {
            let (place, name) = (draws.below(3), names[draws.below(3)])
            switch draws.below(10) {
            case 0 ..< 3: keepers[place].merge(keepers[draws.below(3)])
            case 3, 4: try keepers[place].perform(.take(ElementList(name, names[draws.below(3)]), from: .sortedSet))
            case 5: _ = try keepers[place].fold()
            default: try keepers[place].perform(increment(name))
            }
            if seed.isMultiple(of: 2) { keepers[place].page() }
            var whole = keepers[place].object
            try ranking.follow(whole)
            let ranked = ranking.page(offset: 0, limit: .max, isReversed: false)
            try #require(RedisUnion.value(of: whole).content == .sortedSet(ranked))
            try #require(try RedisState(whole, .named([name])).score(of: name) == RedisState(whole).score(of: name))
            var part = RedisUnion.projection(of: whole, onto: [name])
            for step in 1 ... 2 {
                let other = keepers[(place + step) % 3].object
                guard let both = RedisUnion.merge(part, RedisUnion.projection(of: other, onto: [name]), onto: [name])
                else { break }
                (part, whole) = (both, whole.merged(with: other))
                try #require(try RedisState(part).score(of: name) == RedisState(whole).score(of: name))
                conclusive += 1
            }
        }
        #expect(conclusive > 100)
    }

    /// To send or decode more would only be slow, and nothing else would tell.
    @Test(arguments: [1, 5], [false, true]) func notesOfOthersAreLeftOut(atOnce: Int, isPaged: Bool) throws {
        var (adder, remover) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        for name in names + names { try adder.perform(increment(name)) }
        remover.merge(adder)
        for first in stride(from: 0, to: 50, by: atOnce) {
            try remover.perform(.take(ElementList(Array(names[first ..< first + atOnce])), from: .sortedSet))
        }
        try adder.perform(increment("n7"))
        remover.merge(adder)
        if isPaged { remover.page() }
        let object = remover.object
        for (name, score, notes) in [(names[7], 1.0, 1), (names[8], nil, 0), (names[55], 2, 0)] {
            let state = try RedisState(object, .named([name]))
            #expect(state.score(of: name) == score && state.taken.count == notes * atOnce)
            #expect(RedisUnion.projection(of: object, onto: [name]).siblings.count(where: \.isNote) == notes)
        }
        #expect((1 ... 7).filter { number in RedisUnion.isHandedBack(object) { $0 == MemberNumber(number) } } == [1])
    }

    @Test func soAreThoseOfANumberThatIsResetAgainAndAgain() throws {
        var (adder, resetter) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        for _ in 0 ..< 20 {
            adder.merge(resetter)
            try adder.perform(.add(RedisNumber(5), to: .string, isWhole: true))
            resetter.merge(adder)
            try resetter.perform(.assign("100"))
        }
        try adder.perform(.add(RedisNumber(2), to: .string, isWhole: true))
        adder.merge(resetter)
        adder.page()
        let state = try RedisState(adder.object)
        #expect(state.text(of: .string) == "102" && state.taken.count == 1)
    }

    /// Each is written anew, with the half that is still needed.
    @Test func moreNotesThanOneEventHasRoomForGoInSeveral() throws {
        var (adder, remover) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        let pairs = (0 ... FoldOccasion.entriesAtOnce).map {
            [ByteBuffer(string: "a\($0)"), ByteBuffer(string: "b\($0)")]
        }
        adder.page()
        for name in pairs.joined() { try adder.perform(increment(name)) }
        remover.merge(adder)
        remover.page()
        for pair in pairs {
            try remover.perform(.take(ElementList(pair), from: .sortedSet))
            try adder.perform(increment(pair[0]))
        }
        adder.merge(remover)
        let before = try adder.value
        #expect(try [adder.foldOneStep(), adder.foldOneStep(), adder.foldOneStep()] == [true, true, false])
        #expect(try adder.value == before)
    }

    @Test func aDamagedNoteIsFoundWithPagesAsWithout() throws {
        let identity = Keeper(1, RedisUnion.self).identity
        let parts = [1, 300].map { RedisTaken(origin: Dot(identity, $0), last: 400, number: RedisNumber(5)) }
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 2_000 {
            var flat = CausalObject()
            let payload = draws.damaged([RedisEntry.taken(parts).encoded()])
            flat.write(dot: Dot(identity, 500), payload: payload, observed: VersionVector())
            var paged = flat
            paged.page(by: RedisUnion.self)
            try #require(RedisNotes.all(in: paged) == RedisNotes.all(in: flat))
            try #require(
                RedisNotes.about([parts[0].origin], in: paged) == RedisNotes.about([parts[0].origin], in: flat))
        }
    }
}

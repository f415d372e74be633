// Siblings in pages, in an array and by themselves, against a set of dots.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieCausality

private enum ByNothing: Labelling {
    static func label(of payload: UnsafeRawBufferPointer) -> Label { Label(kinds: 0) }
}

@Suite struct SiblingListTests {
    private func siblings(_ dots: some Sequence<Dot>) -> [Sibling] {
        dots.sorted().map { Sibling(dot: $0, payload: payload(of: $0)) }
    }

    /// They grow and shrink in turn, by few and by many.
    @Test(arguments: 0 ..< 6 as Range<UInt64>, [false, true])
    func aListIsItsDots(seed: UInt64, isPaged: Bool) throws {
        var draws = SeededGenerator(seed: seed)
        func dot() -> Dot { [a, b, c][draws.below(3)](UInt64(1 + draws.below(50))) }
        func some(_ most: Int) -> Set<Dot> { Set((0 ..< draws.below(most)).map { _ in dot() }) }
        var list = isPaged ? SiblingList(SiblingPages([], ByPayload.self)) : SiblingList([])
        var model: Set<Dot> = []
        for step in 0 ..< 120 {
            let (before, earlier, grows) = (list, model, step / 30 % 2 == 0)
            let (dropped, added) = (some(grows ? 3 : 90), some(grows ? 16 : 2))
            list.replace(dropped.sorted(), with: siblings(added))
            model = model.subtracting(dropped).union(added)
            let expected = siblings(model)
            try #require(Array(list) == expected && list.indices.map { list[$0] } == expected)
            try #require(Set([list, SiblingList(expected)]).count == 1)
            try #require(list.payloadBytes == expected.payloadBytes)
            try #require(before.dots { _ in true } == earlier.sorted())
            try #require(list.lacking(in: before) == siblings(model.subtracting(earlier)))
            try #require(before.lacking(in: list, atMost: 2)[...] == siblings(earlier.subtracting(model)).prefix(2))
            let asked = dot()
            try #require(list.holds(asked) == model.contains(asked))
            try #require(list.position(of: asked) == model.count { $0 < asked })
            let found = list.candidates(kinds: 2, names: [Label.Name(payload(of: asked))], by: ByPayload.self)
            try #require(Array(found) == expected.filter { !isPaged || $0.dot == asked || $0.dot.counter % 10 == 7 })
        }
    }

    @Test(arguments: [1, 4, 5, 100]) func anyNumberOfNamesIsFoundAmongFewOthers(count: Int) throws {
        let all = siblings((1 ... 300).map { a($0) })
        let list = SiblingList(SiblingPages(all, ByPayload.self))
        for first in stride(from: 0, to: all.count, by: count) {
            let named = all[first ..< first + count]
            let wanted = Set(named + all.filter { $0.dot.counter % 10 == 7 })
            let found = list.candidates(kinds: 2, names: named.map { Label.Name($0.payload) }, by: ByPayload.self)
            try #require(wanted.isSubset(of: found) && found.count < wanted.count + 10)
            // Each page has that kind: only without it do names decide which pages are looked into.
            let byName = list.candidates(names: named.map { Label.Name($0.payload) }, by: ByPayload.self)
            try #require(Set(named).isSubset(of: byName) && byName.count < count + 10)
        }
    }

    @Test func pagesDoNotShowInMergesOrBytes() throws {
        var draws = SeededGenerator(seed: 1)
        for _ in 0 ..< 200 {
            let (x, y) = (draws.object(over: [a, b], upTo: 12), draws.object(over: [a, b], upTo: 12))
            try #require(paged(x).encoded() == x.encoded() && paged(x).digest == x.digest)
            try #require(paged(x).namedDots == x.namedDots)
            try #require(x.namedDots == Set(x.liveDots + x.context.lastDots).sorted())
            try #require(paged(x).isLarger(than: x.encodedSize - 1) && !paged(x).isLarger(than: x.encodedSize))
            for (first, second) in [(paged(x), y), (x, paged(y)), (paged(x), paged(y))] {
                let merged = first.merged(with: second)
                try #require(merged == x.merged(with: y) && first.compare(with: second) == x.compare(with: y))
                try #require(merged.patch(since: first) == x.merged(with: y).patch(since: x))
            }
        }
    }

    @Test func aSoleSiblingIsAnArrayOfOne() throws {
        let one = siblings([b(5)])
        let sole = SiblingList(sole: one[0])
        #expect(Array(sole) == one && sole.array == one && Array(sole.pages) == [one] && sole[0] == one[0])
        #expect(Set([sole, SiblingList(one)]).count == 1 && sole.payloadBytes == one.payloadBytes)
        let dots = [a(5), b(4), b(5), b(6), c(5)]
        for dot in dots {
            #expect(sole.position(of: dot) == one.position(of: dot) && sole.holds(dot) == (dot == b(5)))
            for dropped in dots {
                var list = sole
                list.replace([dropped], with: siblings([dot]))
                #expect(Array(list) == siblings(Set([b(5)]).subtracting([dropped]).union([dot])))
            }
        }
    }

    /// Decoding makes them.
    @Test func soleSiblingsDoNotShowInMerges() throws {
        var draws = SeededGenerator(seed: 2)
        for _ in 0 ..< 1_000 {
            let (x, y) = (draws.object(over: [a, b], upTo: 2), draws.object(over: [a, b], upTo: 2))
            var (first, second) = try (CausalObject(decoding: x.encoded()), CausalObject(decoding: y.encoded()))
            let live = Set(x.liveDots + y.liveDots).filter { dot in
                [x, y].allSatisfy { $0.liveDots.contains(dot) || !$0.context.covers(dot) }
            }
            let expected = CausalObject(context: x.context.merged(with: y.context), siblings: siblings(live))
            try #require(first.merged(with: second) == expected)
            try #require(first.compare(with: second) == paged(x).compare(with: paged(y)))
            first.merge(second)
            try #require(first == expected)
        }
    }

    /// As where a type hands its object to another one.
    @Test func labelsOfOthersHideNothing() {
        let list = SiblingList(SiblingPages(siblings([a(1), a(7)]), ByNothing.self))
        #expect(list.candidates(kinds: 2, by: ByPayload.self) == list)
        #expect(list.possibleKinds(by: ByPayload.self) == .max && list.possibleKinds(by: ByNothing.self) == 0)
    }

    /// Otherwise it would only be slow.
    @Test func aChangeCopiesLittle() throws {
        var pages = SiblingPages([], ByPayload.self)
        for counter: UInt64 in 1 ... 1_000 {
            let next = pages.replacing([], with: siblings([a(counter)]))
            try #require(next.unshared(with: pages).count <= 33 && next.pages.count <= 96)
            pages = next
        }
        pages = pages.replacing((1 ... 1_000).filter { $0 % 20 > 0 }.map { a($0) }, with: [])
        #expect(pages.count == 50 && pages.pages.count <= 24)
    }
}

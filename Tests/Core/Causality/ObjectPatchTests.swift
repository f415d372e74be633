// The difference between two states of one key: applied to the first it gives the second, whatever lies between them.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@Suite struct ObjectPatchTests {
    /// States that follow each other: writes, drops, and merges with others.
    private func states(_ random: inout SeededGenerator, count: Int) -> [CausalObject] {
        let replicas = [a, b, c]
        var (state, other) = (CausalObject(), CausalObject())
        var last: UInt64 = 0
        return (0 ..< count).map { _ in
            for _ in 0 ..< random.below(30) {
                last += 1
                let dot = Dot(replicas[random.below(3)], last)
                let isOwn = random.chance(2, in: 3)
                let target = isOwn ? state : other
                let dropped = target.liveDots.filter { _ in random.chance(1, in: 12) }
                let event = CausalEvent(
                    run: DotRun(dot), base: target.context, dropped: dropped, payloads: [payload(of: dot)])
                if isOwn { state.apply(event) } else { other.apply(event) }
            }
            if random.chance(1, in: 4) { state.merge(other) }
            return state
        }
    }

    @Test(arguments: 0 ..< 60 as Range<UInt64>) func aPatchLeadsFromOneStateToTheOther(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let states = states(&random, count: 12)
        for (before, after) in zip(states, states.dropFirst()) {
            let patch = try #require(after.patch(since: before))
            var state = before
            state.apply(patch)
            #expect(state == after, "seed \(seed)")
            #expect(patch.digest(after: before.digest, before.context) == after.digest, "seed \(seed)")
            #expect(try ObjectPatch(decoding: patch.encoded()) == patch, "seed \(seed)")
        }
    }

    @Test(arguments: 0 ..< 60 as Range<UInt64>) func patchesThatFollowEachOtherCanBeJoined(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let states = states(&random, count: 12)
        for first in states.indices.dropLast(2) {
            var joined = try #require(states[first + 1].patch(since: states[first]))
            for next in (first + 2) ..< states.count {
                joined = joined.followed(by: try #require(states[next].patch(since: states[next - 1])))
                var state = states[first]
                state.apply(joined)
                #expect(state == states[next], "seed \(seed), \(first) to \(next)")
                #expect(try ObjectPatch(decoding: joined.encoded()) == joined, "seed \(seed)")
            }
        }
    }

    @Test(arguments: 0 ..< 20 as Range<UInt64>) func anEventTellsItsPatchUnlessMoreHasHappened(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        for before in states(&random, count: 12) {
            let count = random.below(4)
            let run = DotRun(b(1_000), count: max(1, count))
            // Some of these are gone already.
            let dropped = before.namedDots.filter { _ in random.chance(1, in: 3) }
            let event = CausalEvent(
                run: run, base: before.context, dropped: dropped,
                payloads: run.dots.prefix(count).map { payload(of: $0) })
            var after = before
            after.apply(event)
            #expect(after.patch(since: before, by: event) == after.patch(since: before), "seed \(seed)")
            #expect(after.patch(since: after, by: event) == nil, "seed \(seed)")
            guard let settled = random.pick(after.liveDots) else { continue }
            after.retain { $0.dot != settled }
            #expect(after.patch(since: before, by: event) == nil, "seed \(seed)")
        }
    }

    @Test func whatCameAndWentAgainIsInNeither() throws {
        let empty = object(vector(a(1)), live: [a(1)])
        let added = object(vector(a(2)), live: [a(1), a(2)])
        let removed = object(vector(a(3)), live: [a(1)])
        let joined = try #require(added.patch(since: empty)).followed(by: #require(removed.patch(since: added)))
        #expect(empty.patch(since: added) == nil)
        #expect(joined.dropped.isEmpty && joined.added.siblings.isEmpty && joined.added.context == vector(a(3)))
    }

    @Test func goldenVector() throws {
        let before = object(vector(a(300), b(2)), live: [a(300), b(2)])
        let after = object(vector(a(301), b(2)), live: [a(301), b(2)])
        let patch = try #require(after.patch(since: before))
        let golden =
            "01" + "01 02 01000000000000000100ad02 0200000000000000010002" + "01 00 00 \(hexLength(of: a(301)))"
            + hex(payload(of: a(301))) + "01 00 01"
        #expect(hex(patch.encoded()) == hex(bytes(golden)))
        #expect(try ObjectPatch(decoding: bytes(golden)) == patch)
    }

    private func hexLength(of dot: Dot) -> String { hex(ByteBuffer(bytes: [UInt8(payload(of: dot).readableBytes)])) }

    @Test(arguments: 0 ..< 10 as Range<UInt64>) func otherBytesAreRefused(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let states = states(&random, count: 3)
        let encoded = try #require(states[2].patch(since: states[1])).encoded()
        for length in 0 ..< encoded.readableBytes {
            let cut = try #require(encoded.getSlice(at: 0, length: length))
            #expect(throws: EncodingFault.self) { try ObjectPatch(decoding: cut) }
        }
        for bit in 0 ..< encoded.readableBytes * 8 {
            var turned = encoded
            let byte = try #require(turned.getInteger(at: bit / 8, as: UInt8.self))
            turned.setInteger(byte ^ 1 << UInt8(bit % 8), at: bit / 8)
            if let read = try? ObjectPatch(decoding: turned) {
                #expect(read.encoded() == turned, "seed \(seed), bit \(bit)")
            }
        }
    }
}

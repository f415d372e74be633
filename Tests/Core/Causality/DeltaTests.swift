// To merge a delta is to merge the whole, or it is refused and nothing changes.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieCausality

@Suite struct DeltaTests {
    /// Also where it was made for one who had seen less, or more.
    @Test(arguments: 0 ..< 20 as Range<UInt64>) func aDeltaMergesAsTheWhole(seed: UInt64) throws {
        var draws = SeededGenerator(seed: seed)
        for _ in 0 ..< 50 {
            let states = (0 ..< 3).map { _ in
                let state = draws.object(over: [a, b, c], upTo: 30)
                return draws.chance(1, in: 2) ? paged(state) : state
            }
            let (own, other) = (states[0], states[1])
            for seen in [own.context, VersionVector(), states[2].context] {
                var both = own
                let digest = try? both.merge(delta: other.delta(beyond: seen, digest: seed)).digest
                let lacksAPayload = other.liveDots.contains { seen.covers($0) && !own.context.covers($0) }
                try #require(digest == (lacksAPayload ? nil : seed))
                try #require(both == (lacksAPayload ? own : own.merged(with: other)))
                try #require(both.digest(near: own, whoseDigestIs: own.digest) == both.digest)
            }
        }
    }

    @Test func countersMayBeFarApart() throws {
        let dots = [a(1), a(300), a(1 << 40), a(Dot.maximumCounter)]
        let siblings = dots.map { Sibling(dot: $0, payload: payload(of: $0)) }
        var own = CausalObject(context: vector(dots[3]), siblings: siblings)
        let other = own.keeping([siblings[1], siblings[3]])
        _ = try own.merge(delta: other.delta(beyond: own.context, digest: 0))
        #expect(own == other)
    }

    @Test func damagedBytesLeaveASoundObject() throws {
        let own = object(vector(a(9), b(4)), live: [a(2), a(9), b(4)])
        let delta = Array(
            buffer: object(vector(a(5), b(6)), live: [a(2), a(5), b(6)]).delta(beyond: own.context, digest: 0))
        for place in delta.indices {
            var both = own
            #expect(throws: EncodingFault.self) { try both.merge(delta: ByteBuffer(bytes: delta[..<place])) }
            for bit in 0 ..< 8 {
                var (both, damaged) = (own, delta)
                damaged[place] ^= 1 << bit
                if (try? both.merge(delta: ByteBuffer(bytes: damaged))) == nil { #expect(both == own) }
                both.checkInvariants()
            }
        }
    }
}

// What a node makes of the layouts that it learns, one after the other.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieServer

struct TransitionMeterTests {
    private var meter = TransitionMeter()

    /// So many slots have yet to come to this node, and so many to another.
    private mutating func see(own: Int, others: Int, bytes: Int = 0, second: Int64) {
        let moves = (0 ..< own + others).map {
            SlotMove(partition: PartitionIndex(UInt16($0)), slot: 0, to: MemberNumber($0 < own ? 4 : 5))
        }
        meter.see(moves, of: MemberNumber(4), bytes: bytes, at: Instant(nanoseconds: 0) + .seconds(second))
    }

    private func look(bytes: Int = 0, second: Int64) -> NodeStatus.Transition? {
        meter.describe([], bytes: bytes, at: Instant(nanoseconds: 0) + .seconds(second)) { "\($0)" }
    }

    @Test mutating func whatIsLeftGoesAtThePaceSoFar() throws {
        see(own: 4, others: 8, bytes: 500, second: 100)
        #expect(look(bytes: 500, second: 100)?.cluster == .init(slots: 12, left: 12, millisecondsLeft: nil))
        see(own: 1, others: 7, bytes: 3_500, second: 105)
        let seen = try #require(look(bytes: 6_500, second: 106))
        #expect(seen.cluster == .init(slots: 12, left: 8, millisecondsLeft: 12_000))
        #expect(seen.arriving == .init(slots: 4, left: 1, millisecondsLeft: 2_000))
        #expect((seen.bytes, seen.bytesPerSecond) == (6_000, 1_000))
    }

    @Test mutating func theNextChangeIsCountedAnew() {
        see(own: 4, others: 8, second: 0)
        see(own: 0, others: 0, bytes: 900, second: 10)
        #expect(look(bytes: 900, second: 11) == nil)
        see(own: 0, others: 3, bytes: 900, second: 20)
        #expect(look(bytes: 900, second: 21)?.cluster.slots == 3)
        #expect(look(bytes: 900, second: 21)?.arriving == .init(slots: 0, left: 0, millisecondsLeft: 0))
        #expect(look(bytes: 900, second: 21)?.bytes == 0)
    }
}

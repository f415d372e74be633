// A value of the type `lww` that has lost to a concurrent one stays hidden. A value that has seen the other one has not lost.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import Testing

@Suite struct HiddenValuesTests {
    private let later = Dot(a, 1)
    private let earlier = Dot(b, 1)

    private func reply(_ dot: Dot, _ value: UInt64, time: Int64, _ context: VersionVector) -> Reply {
        Reply(
            context: context,
            siblings: [SeenValue(dot: dot, value: ValueID(value), written: HybridTime(milliseconds: time))])
    }

    /// The second put has the earlier time, and the last read shows it with a context that covers the first put.
    @Test(arguments: [true, false]) func anEarlierValueMayShowOnlyIfItsPutHasSeenTheLaterOne(hasSeen: Bool) {
        var s = Situation(.lww)
        let winner = s.put(1, later)
        s.get(reply(later, 1, time: 200, vector(later)))
        let loser = s.put(2, earlier, over: hasSeen ? vector(later) : nil, acknowledgedBy: [2, 3])
        let read = s.get(reply(earlier, 2, time: 100, vector(later, earlier)))
        if hasSeen { s.expectNothing() } else { s.expect(.resurrection, [read, winner, loser]) }
    }
}

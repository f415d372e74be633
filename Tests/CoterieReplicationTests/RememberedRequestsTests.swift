// The requests that an owner remembers, against a plain list of them.

import CoteriePrimitives
import CoterieWire
import Testing

@testable import CoterieReplication

@Suite struct RememberedRequestsTests {
    /// Requests of three senders, of which some overtake others and some come again.
    @Test(arguments: [1, 7, 300]) func theLatestAreRemembered(limit: Int) {
        var generator = SeededGenerator(seed: UInt64(limit))
        var remembered = RememberedRequests(limit: limit, bytes: 0)
        var (list, gone): ([(id: RequestID, slot: UInt64)], [UInt64: UInt64]) = ([], [:])
        for step in 0 ..< 2_000 as Range<UInt64> {
            func draw() -> RequestID {
                let back = generator.below(generator.below(4) == 0 ? 2 * limit : 3)
                return RequestID(origin: UInt64(generator.below(3)), sequence: step - min(step, UInt64(back)))
            }
            let id = draw()
            remembered.begin(id, slot: step)
            if let place = list.firstIndex(where: { $0.id == id }) {
                list[place].slot = step
            } else {
                list.append((id, step))
            }
            if list.count > limit {
                let oldest = list.removeFirst().id
                gone[oldest.origin] = max(gone[oldest.origin] ?? 0, oldest.sequence)
            }
            for asked in [id, list[0].id, draw()] {
                #expect(remembered[asked] == list.first { $0.id == asked }.map { .underWay($0.slot) })
                #expect(
                    remembered.mayHaveForgotten(asked) == (gone[asked.origin].map { asked.sequence <= $0 } ?? false))
            }
        }
    }
}

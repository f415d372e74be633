// A busy node among others on one host waits for its turn; no other does.

import CoteriePrimitives
import Testing

@testable import CoterieServer

@Suite struct TakingTurnsTests {
    /// What is to change after each of so many inputs, in so many milliseconds.
    private func changes(_ loads: [(inputs: Int, milliseconds: Int64)], isAlone: Bool = false) -> [Bool?] {
        var (turns, now) = (TakingTurns(), Instant(nanoseconds: 0))
        return loads.map { load in
            turns.inputs += load.inputs
            now = now + .milliseconds(load.milliseconds)
            return turns.change(at: now, isAlone: isAlone)
        }
    }

    @Test func itWaitsForAsLongAsItIsBusy() {
        #expect(changes([(50, 100), (5_000, 100), (5_000, 100), (50, 100)]) == [nil, true, nil, false])
    }

    @Test func aBurstIsNoLoad() { #expect(changes([(500, 1), (0, 99), (5_000, 1_000)]) == [nil, nil, nil]) }

    @Test func aNodeWithAHostOfItsOwnNeverWaits() { #expect(changes([(5_000, 100)], isAlone: true) == [nil]) }
}

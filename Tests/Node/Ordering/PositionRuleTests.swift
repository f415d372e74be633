// Positions under clocks that stand still, go back, or are far off.

import CoteriePrimitives
import Testing

@testable import CoterieOrdering

@Suite struct PositionRuleTests {
    private func position(after last: UInt64, at milliseconds: Int64) -> UInt64 {
        PositionRule.followingClock.position(after: last, at: WallTime(milliseconds: milliseconds))
    }

    @Test func aNewGroupBeginsAtTheTimeInMicroseconds() {
        #expect(position(after: 0, at: 1_800_000_000_000) == 1_800_000_000_000_000)
    }

    @Test(arguments: [5, 4, 0, -1, Int64.min]) func aClockThatIsBehindDoesNotHoldPositionsBack(_ time: Int64) {
        #expect(position(after: 5_000, at: time) == 5_001)
    }

    @Test func noClockExhaustsThePositions() {
        let far = position(after: 0, at: .max)
        #expect(far < 1 << 60 && position(after: far, at: .max) == far + 1)
    }
}

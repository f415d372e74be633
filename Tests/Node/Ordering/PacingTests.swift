// How long an owner lets another one finish its takeover.

import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import Testing

@testable import CoterieOrdering

@Suite struct PacingTests {
    private let now = Now(monotonic: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))

    private func pacing(nonce: UInt64 = 1) -> Pacing {
        var settings = ReplicationSettings()
        settings.hintInterval = .milliseconds(5)
        let node = NodeContext(me: MemberNumber(1), nonce: nonce, settings: settings, limits: Limits(), types: .builtIn)
        return Pacing(node, Group(partition: PartitionIndex(0), n: 3))
    }

    /// Over slow links a takeover lasts many hint intervals. With a shorter wait two owners depose each other for ever.
    @Test func theWaitGrowsUntilASlowTakeoverFitsIntoIt() {
        var pacing = pacing()
        for _ in 1 ... 20 { pacing.yield(hasFailed: true, now) }
        #expect((.seconds(2) ..< .seconds(4)).contains(pacing.notBefore - now.monotonic))
    }

    @Test func theWaitEndsWhenTheOtherOwnerHasHadItsTurn() {
        var pacing = pacing()
        for _ in 1 ... 20 { pacing.yield(hasFailed: true, now) }
        pacing.otherHasSucceeded(now)
        #expect(pacing.notBefore - now.monotonic < .milliseconds(2))
        pacing.yield(hasFailed: true, now)
        #expect(pacing.notBefore - now.monotonic < .milliseconds(10))
    }

    @Test func twoOwnersDoNotWaitEquallyLong() {
        var (one, other) = (pacing(nonce: 1), pacing(nonce: 2))
        one.yield(hasFailed: true, now)
        other.yield(hasFailed: true, now)
        #expect(one.notBefore != other.notBefore)
    }
}

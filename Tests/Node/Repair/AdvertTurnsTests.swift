// A busy owner advertises one stripe at a time, and no stripe waits longer than it would for the tick.

import CoteriePrimitives
import CoterieReplica
import Testing

@testable import CoterieRepair

@Suite struct AdvertTurnsTests {
    @Test func eachStripeHasOneTurnInSoManyEvents() {
        var turns = AdvertTurns()
        let taken = [9, 10, 10, 39, 80, 90, 1_000].map {
            turns.take(durable: $0, eachAfter: 80, interval: .seconds(1), at: Instant(nanoseconds: 0)).rawValue
        }
        #expect(taken == [0, 0b1, 0, 0b110, 0b1111_1000, 0b1, 0xff])
    }

    /// Far fewer events than give a turn by their number.
    @Test(arguments: [(perMillisecond: 1, isBusy: true), (perMillisecond: 0.2, isBusy: false)])
    func underASteadyLoadNoTickTellsAll(perMillisecond: Double, isBusy: Bool) {
        var turns = AdvertTurns()
        var (stripes, ticksThatTell) = (0, 0)
        for step in 1 ... 10_000 as ClosedRange<Int64> {
            let (now, durable) = (Instant(nanoseconds: 0) + .milliseconds(step), UInt64(Double(step) * perMillisecond))
            stripes +=
                turns.take(durable: durable, eachAfter: 16_384, interval: .seconds(1), at: now).rawValue.nonzeroBitCount
            if step.isMultiple(of: 1_000), turns.respite(durable: durable, interval: .seconds(1), at: now) == nil {
                ticksThatTell += 1
            }
        }
        #expect(ticksThatTell == (isBusy ? 0 : 10))
        #expect(stripes == (isBusy ? 100 : 30))
    }

    /// Loads that begin, change and end at any moment, in steps of a millisecond.
    @Test(arguments: 1 ... 20 as ClosedRange<UInt64>) func noStripeGoesUntoldForLongerThanAnInterval(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let interval = TimeSpan.milliseconds(100)
        var turns = AdvertTurns()
        var lastTold = Array(repeating: Instant(nanoseconds: 0), count: Stripes.count)
        var (durable, rate, respites): (UInt64, Int, Int) = (0, 0, 0)
        var (timer, longest): (Instant?, TimeSpan) = (nil, .zero)
        for step in 1 ... 10_000 as ClosedRange<Int64> {
            let now = Instant(nanoseconds: 0) + .milliseconds(step)
            if random.chance(1, in: 60) { rate = [0, 3, 10, 30, 300][random.below(5)] }
            durable += UInt64(random.below(rate + 1))
            var told = turns.take(
                durable: durable, eachAfter: [400, 100_000][Int(seed % 2)], interval: interval, at: now)
            if step.isMultiple(of: 100) || timer == now {
                let respite = turns.respite(durable: durable, interval: interval, at: now)
                if respite == nil { told = .all } else { (timer, respites) = (respite, respites + 1) }
            }
            for stripe in 0 ..< Stripes.count {
                longest = max(longest, now - lastTold[stripe])
                if told.contains(Stripes(stripe)) { lastTold[stripe] = now }
            }
        }
        #expect(longest == interval)
        #expect(respites > 10)
    }
}

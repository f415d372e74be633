// A busy owner advertises one stripe at a time, and none waits longer for that than it would for the tick.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieReplication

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

    /// The writes end just before a tick, which therefore tells nothing.
    @Test func whatTheTurnsHaveLeftIsToldBeforeTheNextTick() throws {
        var settings = ReplicationSettings()
        settings.exchangeEvents = 40
        let cluster = try TestCluster(settings: settings)
        cluster.pass(.seconds(5))
        let tick = try #require(cluster[1].timers[.exchange])
        cluster.pass(tick - cluster.now.monotonic - .milliseconds(100))
        var told: [Set<Int>] = []
        cluster.onSend = { message, from, to in
            if case .adverts(let adverts) = message, from.rawValue == 1, to.rawValue == 2 {
                told.append(Set(adverts.adverts.map(\.group.stripe)))
            }
            return true
        }
        for i in 0 ..< 100 { #expect(cluster.call(1, put("k\(i)", "v") { $0.w = .all }).isStored) }
        cluster.pass(.milliseconds(300))
        #expect(told.count > Stripes.count && told.allSatisfy { $0.count == 1 })
        #expect(cluster.status(2).exchange.indexedEvents > 0)
        told = []
        cluster.pass(tick + .milliseconds(999) - cluster.now.monotonic)
        #expect(told.count == 1 && told[0].count > 1)
        cluster.pass(.seconds(1))
        for node in 1 ... 3 { #expect(cluster.status(node).exchange.indexedEvents == 0) }
    }
}

// The slow log and the hot keys.

import CoteriePrimitives
import CoterieWire
import DequeModule
import Testing

@testable import CoterieCoordinator

@Suite struct RequestSamplesTests {
    private func named(_ name: String) -> ObjectKey { ObjectKey(type: "default", bucket: "b", key: name) }
    private func at(_ milliseconds: Int) -> Instant { Instant(nanoseconds: 0) + .milliseconds(Int64(milliseconds)) }

    @Test func aBusyKeyIsFoundAmongManyAndForgottenWhenItRests() throws {
        var hot = HotKeys()
        // 4,000 requests a second for 50 seconds. Every fourth is for one key, a rhythm that a fixed gap would miss or overrate.
        for number in 0 ..< 200_000 { hot.count(named(number % 4 == 1 ? "busy" : "k\(number)"), at: at(number / 4)) }
        let rates = hot.rates(at: at(50_000))
        #expect(rates.map(\.key) == [named("busy")])
        #expect(abs(try #require(rates.first).perSecond - 1_000) < 100)
        #expect(hot.rates(at: at(120_000)).isEmpty)
    }

    @Test func theSlowLogKeepsTheNewest() {
        var log = SlowLog()
        for number in 0 ..< 200 {
            log.add(
                ClientRequest(key: named("k\(number)"), operation: .get), began: at(number), nil,
                Receipt(coordinator: MemberNumber(1), epoch: Epoch(1)))
        }
        #expect(log.count == 200 && log.entries.map(\.key) == (72 ..< 200).reversed().map { named("k\($0)") })
    }
}

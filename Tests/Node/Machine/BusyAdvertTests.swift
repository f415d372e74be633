// A busy owner advertises one stripe at a time, and none waits longer for that than it would for the tick.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieReplica

@Suite struct BusyAdvertTests {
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

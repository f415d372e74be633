// Work that comes round by itself keeps out of the way: of other nodes', and of a handover.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@Suite struct PeriodicWorkTests {
    @Test(arguments: [TimerName.exchange, .scrub, .flush])
    func nodesThatStartTogetherTakeTurns(timer: TimerName) throws {
        let cluster = try TestCluster(nodes: 8)
        var settings = ReplicationSettings()
        settings.scrubInterval = .seconds(1)
        settings.durability = .interval(.seconds(1))
        var waits: [TimeSpan] = []
        for member in cluster.numbers {
            let birth = NodeMachine.Configuration(
                member: member, nonce: 1, layout: cluster.layout, settings: settings,
                phase: NodeMachine.Configuration.phase(of: member))
            var effects = Effects()
            NodeMachine(birth, engine: ToyEngine()).handle(.start, at: cluster.now, into: &effects)
            while let effect = effects.next() {
                if case .setTimer(timer, let due) = effect { waits.append(due - cluster.now.monotonic) }
            }
        }
        waits.sort()
        #expect(waits.count == 8 && waits.allSatisfy { $0 > .zero && $0 <= .seconds(1) })
        for (one, next) in zip(waits, waits.dropFirst()) { #expect(next - one >= .milliseconds(80)) }
    }

    @Test func whileSlotsMoveTheScrubIsSlowAndTheStoreIsNotTidied() throws {
        let handover = try Handover {
            $0.scrubInterval = .milliseconds(100)
            $0.scrubKeys = 1
        }
        let cluster = handover.cluster
        for i in 0 ..< 400 { _ = cluster.call(1, put("k\(i)", "v")) }
        let node = cluster[handover.second]
        func work() -> (scrubbed: Int, tidied: Int) {
            let before = (node.machine.counters.scrubbedKeys, node.engine.tidyings)
            cluster.pass(.seconds(8))
            return (node.machine.counters.scrubbedKeys - before.0, node.engine.tidyings - before.1)
        }
        try handover.begin()
        let during = work()
        #expect(node.engine.isTidyingPutOff)
        handover.finalise(at: handover.third)
        let after = work()
        #expect(during.scrubbed > 0 && during.scrubbed * 4 < after.scrubbed)
        #expect(during.tidied == 0 && after.tidied > 0)
    }

    @Test(arguments: [false, true]) func whoeverScansSaysWhatComesNext(isHandover: Bool) throws {
        let handover = try Handover { if !isHandover { $0.scrubInterval = .milliseconds(100) } }
        let cluster = handover.cluster
        for i in 0 ..< 100 { _ = cluster.call(1, put("k\(i)", "v") { $0.w = .all }) }
        let engine = cluster[handover.owner].engine
        engine.readsAreSlow = true
        if isHandover { try handover.begin() }
        cluster.pass(.seconds(3))
        #expect(engine.keysAhead > 0)
    }
}

// What is counted as taken over, through restarts and for nodes that are seen late.

import CoterieHTTP
import Testing

@testable import CoterieOperatingCommands

@Suite struct ArrivalsTests {
    private let start = ContinuousClock().now

    private func status(_ name: String, _ incarnation: String, bytes: Int, seconds: Int64) -> NodeStatus {
        var status = NodeStatus(
            node: name, number: 1, incarnation: incarnation, cluster: "local", epoch: 1, version: "1",
            uptimeMilliseconds: 1_000 * seconds, durability: "fsync", engine: "log")
        status.counters = ["bytes_taken_over": bytes, "objects_taken_over": bytes / 10]
        return status
    }

    @Test func aRestartedNodeIsCountedFromZeroEvenIfItHasCaughtUp() {
        var arrivals = Arrivals(before: [status("n1", "a", bytes: 100, seconds: 60)], at: start)
        #expect(arrivals.see([status("n1", "a", bytes: 150, seconds: 61)], at: start + .seconds(1)) == ["n1": 50])
        #expect(arrivals.see([status("n1", "b", bytes: 200, seconds: 1)], at: start + .seconds(3)) == ["n1": 200])
        #expect((arrivals.bytes, arrivals.objects) == (250, 25))
    }

    @Test func aNewIdentityIsNoRestart() {
        var arrivals = Arrivals(before: [status("n1", "a", bytes: 100, seconds: 60)], at: start)
        #expect(arrivals.see([status("n1", "a.1", bytes: 150, seconds: 61)], at: start + .seconds(1)) == ["n1": 50])
    }

    @Test func whatANodeHadTakenBeforeIsNotCountedWhenItIsSeenLate() {
        var arrivals = Arrivals(before: [], at: start)
        let late = [status("old", "a", bytes: 900, seconds: 60), status("new", "b", bytes: 30, seconds: 2)]
        #expect(arrivals.see(late, at: start + .seconds(5)) == ["old": 0, "new": 30])
        #expect(arrivals.see([status("old", "a", bytes: 920, seconds: 61)], at: start + .seconds(6)) == ["old": 20])
    }
}

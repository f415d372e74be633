// What is deleted or expires goes as fast as it comes, and never all at once.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct ReclaimPaceTests {
    private func cluster(_ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds()
        change(&settings)
        return try TestCluster(settings: settings, types: [.plainRedis()])
    }

    /// Writes keys that live for a second.
    private func write(_ numbers: Range<Int>, to cluster: TestCluster) {
        let end = WallTime(milliseconds: cluster.now.wall.milliseconds + 1_000)
        let operation = RedisOperation.assign(ByteBuffer(string: "v"), .until(end))
        _ = cluster.ask(1, numbers.map { update("k\($0)", RedisUnion.self, operation, bucketType: "redis") })
        cluster.settle()
    }

    /// Fifty a second, of which the budget would take two or three.
    @Test(arguments: [1, 65_536]) func writesPayForWhatTheyLeave(remembered: Int) throws {
        let cluster = try cluster { ($0.background.operationsPerSecond, $0.endingsRemembered) = (5, remembered) }
        for first in stride(from: 0, to: 1_500, by: 5) {
            write(first ..< first + 5, to: cluster)
            cluster.pass(.milliseconds(100))
        }
        for node in 1 ... 3 { #expect(cluster[node].machine.counters.reclaimed > 1_000) }
    }

    /// Each step begins with some credit. Beside requests the budget grows only where somebody had to wait.
    @Test func aStepThatUsesTheBudgetUpTellsIt() throws {
        let cluster = try cluster { $0.background.operationsPerSecond = 1_000 }
        write(0 ..< 600, to: cluster)
        cluster.pass(.seconds(3))
        #expect(cluster.status(1).background.kinds[BackgroundKind.reclaim.rawValue].waits > 0)
    }

    @Test func withoutWritesKeysEndAtThePaceOfTheBudget() throws {
        let cluster = try cluster { $0.background.operationsPerSecond = 10 }
        write(0 ..< 600, to: cluster)
        cluster.pass(.seconds(6))
        #expect((10 ... 60).contains(cluster[1].machine.counters.endings))
    }

    @Test func fewRemovalsAreUnderWayAtOnce() throws {
        let cluster = try cluster()
        write(0 ..< 600, to: cluster)
        cluster.swallow { message, _, _ in if case .fetchReply = message { true } else { false } }
        cluster.pass(.seconds(4))
        #expect(cluster[1].machine.counters.endings == 64)
    }

    /// Without removed ranks, whose discharges would read records too.
    @Test func fewMarkersWaitForADisk() throws {
        let cluster = try cluster { ($0.roundInterval, $0.omitted) = (.seconds(10), .keepingRemovedRanks) }
        write(0 ..< 600, to: cluster)
        cluster.pass(.seconds(15))
        try #require(cluster.reclaim(1).resting == 600)
        cluster[1].engine.readsAreSlow = true
        for _ in 0 ..< 100_000 where !cluster[1].isReading { cluster.step() }
        cluster[1].diskHangs = true
        cluster.pass(.seconds(1))
        #expect(cluster[1].disk.count { $0.lane == .read } == 256)
        cluster[1].diskHangs = false
        cluster.pass(.seconds(10))
        #expect(cluster[1].machine.counters.reclaimed == 600)
    }

    @Test func aWalkForKeysThatEndQueuesNoMarkerAgain() throws {
        let cluster = try cluster { ($0.roundInterval, $0.endingsRemembered) = (.seconds(60), 1) }
        for first in [0, 100] {
            write(first ..< first + 100, to: cluster)
            cluster.pass(.seconds(20))
        }
        #expect(cluster.reclaim(1).resting == 200)
    }

    @Test func whatIsDueTogetherIsSpread() throws {
        let cluster = try cluster { $0.roundInterval = .seconds(1) }
        write(0 ..< 600, to: cluster)
        var (before, most) = (cluster[1].machine.counters, (endings: 0, markers: 0))
        for _ in 0 ..< 10_000 where before.reclaimed < 600 {
            cluster.pass(.milliseconds(4))
            let now = cluster[1].machine.counters
            most = (
                max(most.endings, now.endings - before.endings), max(most.markers, now.reclaimed - before.reclaimed)
            )
            before = now
        }
        #expect(before.reclaimed == 600 && most == (16, 16))
    }
}

// Counters on nodes: they stay small, whatever comes again counts once, and what nobody can tell any more is said to be so
// (INV 9, 11).

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

extension TestCluster {
    /// An addition with a name that its client gives it now.
    fileprivate func named(_ amount: Int64, _ number: UInt64, round: UInt64) -> ClientRequest {
        update(
            "k", ReplicatedCounter.self, .add(amount), id: OperationID(client: 1, number: number, round: round))
    }

    fileprivate func value(_ node: Int = 1) -> Int64? {
        call(node, get("k", type: "counters") { $0.r = .all }).value(ReplicatedCounter.self)
    }

    fileprivate var sizes: [Int] { (1 ... 3).map { held($0, "k", type: "counters")?.siblings.count ?? 0 } }
}

@Suite struct FoldingTests {
    @Test func aCounterStaysSmall() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        var round: UInt64 = 0
        for number in 1 ... 600 {
            let reply = cluster.call(1 + number % 3, cluster.named(1, UInt64(number), round: round))
            #expect(reply.isStored)
            round = reply.receipt.round
            guard number % 100 == 0 else { continue }
            cluster.pass(.seconds(10))
            round = cluster.call(1, get("k", type: "counters")).receipt.round
        }
        cluster.pass(.seconds(20))
        #expect(cluster.value() == 600)
        // A fold and its anchor for each owner, the first addition, whose client knew no round, and what a fold would not gain.
        #expect(cluster.sizes.allSatisfy { $0 < 40 } && Set(cluster.sizes).count == 1, "\(cluster.sizes)")
    }

    /// The first tick is paid for by the updates; the second has the budget alone.
    @Test func foldingKeepsPaceWithUpdates() throws {
        var settings = ReplicationSettings.fastRounds()
        settings.foldedEntries = 1
        let cluster = try TestCluster(
            nodes: 1, replicas: 1, settings: settings, types: [BucketType(name: "counters", n: 1, kind: .counter)])
        let additions = (0 ..< 500).map { update("k\($0)", ReplicatedCounter.self, .add(1)) }
        for _ in 0 ..< 5 {
            _ = cluster.ask(1, additions)
            cluster.settle()
        }
        // The steps come behind their tick.
        cluster.pass(.milliseconds(500))
        var folds: [Int] = []
        for _ in 0 ..< 2 {
            cluster.pass(settings.exchangeInterval)
            folds.append(cluster[1].machine.counters.folds)
        }
        #expect(folds == [500, 756])
    }

    /// Nobody writes it again, so it has to be remembered.
    @Test func aLargeCounterIsFoldedWhenItsOwnerIsBack() throws {
        var settings = ReplicationSettings.fastRounds()
        (settings.foldedEntries, settings.largeObjectBytes) = (8, 100)
        let cluster = try TestCluster(settings: settings)
        cluster.kill(3)
        for _ in 0 ..< 60 { #expect(cluster.call(1, add(1)).isStored) }
        cluster.pass(.seconds(10))
        #expect(cluster.sizes[0] == 60)
        cluster.restart(3)
        cluster.pass(.seconds(30))
        #expect(cluster.sizes.allSatisfy { $0 < 14 } && cluster.value() == 60, "\(cluster.sizes)")
    }

    @Test func whatEarlierLivesLeftIsFoldedToo() throws {
        var settings = ReplicationSettings.fastRounds()
        settings.foldedEntries = 8
        let cluster = try TestCluster(settings: settings)
        for life in 0 ..< 4 {
            for _ in 0 ..< 30 { #expect(cluster.call(1, add(1)).isStored) }
            #expect(cluster.value() == Int64(30 * (life + 1)))
            cluster.restart(1)
            cluster.pass(.seconds(1))
        }
        #expect(cluster.call(1, add(1)).isStored)
        cluster.pass(.seconds(30))
        #expect(cluster.value() == 121)
        #expect(cluster.sizes.allSatisfy { $0 < 14 }, "\(cluster.sizes)")
    }

    /// INV 11: beyond its window nobody can tell whether it was applied, and it is not applied again.
    @Test func anOperationThatComesBackTooLateIsNotApplied() throws {
        var settings = ReplicationSettings.fastRounds()
        settings.foldedEntries = 1
        let cluster = try TestCluster(settings: settings)
        let round = cluster.call(1, add(1)).receipt.round
        #expect(round > 0)
        for number in 1 ... 5 { #expect(cluster.call(1, cluster.named(1, UInt64(number), round: round)).isStored) }
        cluster.pass(.seconds(20))
        #expect(cluster.sizes.allSatisfy { $0 == 2 }, "\(cluster.sizes)")
        let late = cluster.call(2, cluster.named(1, 2, round: round))
        #expect(late.failure?.code == .operationTooOld && late.failure?.outcome == .notApplied, "\(late)")
        #expect(cluster.value() == 6)
    }

    @Test func aRetryBehindAResetDoesNotCount() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        let round = cluster.call(1, add(0)).receipt.round
        #expect(cluster.call(1, cluster.named(5, 1, round: round)).isStored)
        #expect(cluster.call(2, update("k", ReplicatedCounter.self, .reset)).isStored)
        #expect(cluster.call(3, cluster.named(5, 1, round: round)).isStored)
        #expect(cluster.value() == 0)
    }

    /// Additions through all nodes, each made again until it is acknowledged, while messages are lost and nodes die: the value
    /// is what was acknowledged.
    @Test(arguments: 1 ... 10 as ClosedRange<UInt64>) func everyAdditionCountsOnce(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var settings = ReplicationSettings.fastRounds()
        settings.foldedEntries = 1 + random.below(6)
        settings.largeObjectBytes = [100, 4_096][random.below(2)]
        let cluster = try TestCluster(seed: seed, settings: settings)
        var losses = SeededGenerator(seed: seed ^ 5)
        cluster.onSend = { message, _, _ in
            switch message {
            case .store, .storeReply, .response: !losses.chance(1, in: 8)
            default: true
            }
        }
        var (round, sum, unsure): (UInt64, Int64, Int64) = (0, 0, 0)
        for number in 1 ... 120 {
            var isSure = false
            var request = cluster.named(Int64(number), UInt64(number), round: round)
            for attempt in 0 ..< 12 where !isSure {
                let reply = cluster.call(1 + random.below(3), request)
                round = max(round, reply.receipt.round)
                isSure = reply.isStored
                // It was never tried before: its client takes a new name.
                if attempt == 0, reply.failure?.code == .operationTooOld {
                    request = cluster.named(Int64(number), UInt64(number), round: round)
                }
                if random.chance(1, in: 40) { cluster.restart(1 + random.below(3)) }
            }
            if isSure { sum += Int64(number) } else { unsure += Int64(number) }
            if random.chance(1, in: 10) { cluster.pass(.seconds(3)) }
        }
        cluster.onSend = nil
        cluster.pass(.seconds(40))
        let value = try #require(cluster.value())
        #expect(value >= sum && value <= sum + unsure, "seed \(seed): \(value), acknowledged \(sum), unknown \(unsure)")
        #expect(unsure < sum / 4, "seed \(seed): \(unsure) of \(sum)")
        #expect(Set(cluster.sizes).count == 1 && cluster.sizes[0] < 60, "seed \(seed): \(cluster.sizes)")
    }
}

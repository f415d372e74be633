// A bounded counter on nodes: rights are shared among the owners, and go where they are asked for.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import Testing

@Suite struct DemandTests {
    private static let types = [
        BucketType(name: "default", n: 3, kind: .siblings), BucketType(name: "bcounters", n: 3, kind: .bcounter),
    ]

    private func stock(_ operation: BoundedCounterOperation, _ change: (inout RequestOptions) -> Void = { _ in })
        -> ClientRequest
    {
        update("k", BoundedCounter.self, operation, change)
    }

    private func amount(_ cluster: TestCluster, through node: Int) -> Int64? {
        cluster.call(node, get("k", type: "bcounters") { $0.r = .all }).value(BoundedCounter.self)?.amount
    }

    /// A single unit cannot be shared, so the node keeps all these rights.
    private func add(_ units: Int, at node: Int, _ cluster: TestCluster) {
        for _ in 0 ..< units { #expect(cluster.call(node, stock(.add(1))).isStored) }
    }

    private func sell(through node: Int, _ cluster: TestCluster) -> (sold: Int, end: ErrorCode?) {
        for sold in 0 ..< 100 {
            if let failure = cluster.call(node, stock(.take(1))).failure { return (sold, failure.code) }
        }
        return (100, nil)
    }

    @Test func survivorsSellTheirSharesAndTheRestPassesToTheNextIncarnation() throws {
        let cluster = try TestCluster(settings: .fastRounds(), types: Self.types)
        #expect(cluster.call(1, stock(.add(30))).isStored)
        cluster.kill(1)
        #expect(sell(through: 2, cluster) == (20, .rightsUnreachable))
        cluster.restart(1)
        cluster.pass(.seconds(30))
        #expect(sell(through: 3, cluster) == (10, .operationRefused))
    }

    /// The restarted owner answers, and has nothing to give yet.
    @Test func rightsOfAnEarlierIncarnationAreNotAskedForAgainAndAgain() throws {
        let cluster = try TestCluster(types: Self.types)
        add(3, at: 1, cluster)
        cluster.restart(1)
        cluster.pass(.seconds(1))
        #expect(sell(through: 2, cluster) == (0, .rightsUnreachable))
        #expect(cluster[2].machine.counters.demands == 2)
    }

    @Test func theShareOfAFormerOwnerPassesOn() throws {
        let cluster = try TestCluster(nodes: 4, settings: .fastRounds(), types: Self.types)
        cluster.decidesByHand = true
        let group = cluster.layout.group(for: stock(.take(1)).key, n: 3)
        let owners = cluster.layout.slots(of: group.partition).map { Int($0.rawValue) }
        #expect(cluster.call(owners[0], stock(.add(30))).isStored)
        let successor = try #require(cluster.numbers.first { !owners.contains(Int($0.rawValue)) })
        let move = SlotMove(partition: group.partition, slot: 2, to: successor)
        let begun = try cluster.layout.beginning([move], members: cluster.layout.members)
        for layout in [begun, begun.finalising()] {
            cluster.decide(layout, at: owners[0])
            cluster.pass(.seconds(10))
        }
        #expect(sell(through: owners[1], cluster).sold >= 20)
        cluster.pass(.seconds(30))
        #expect(sell(through: owners[1], cluster).end == .operationRefused)
        #expect(amount(cluster, through: owners[0]) == 0)
    }

    @Test func anOwnerThatMissedTheAdditionDoesNotSaySoldOut() throws {
        let cluster = try TestCluster(types: Self.types)
        cluster.swallow { message, _, to in message.isStore && to == 3 }
        #expect(cluster.call(1, stock(.add(3))).isStored)
        try #require(cluster.held(3, "k", type: "bcounters") == nil)
        #expect(cluster.call(3, stock(.take(1))).isStored)
    }

    @Test func aTakeWithAnIDCountsOnceThroughAnyNode() throws {
        let cluster = try TestCluster(types: Self.types)
        #expect(cluster.call(1, stock(.add(9))).isStored)
        let take = stock(.take(4)) { $0.operationID = OperationID(client: 5, number: 1) }
        let owners = cluster.owners("k", type: "bcounters")
        let first = cluster.call(owners[0], take)
        #expect(first.isStored && first.receipt.isOrdered, "\(first)")
        cluster.kill(owners[0])
        let again = cluster.call(owners[2], take)
        #expect(again.result == first.result && again.receipt.position == first.receipt.position, "\(again)")
        #expect(cluster.call(owners[1], get("k", type: "bcounters")).value(BoundedCounter.self)?.amount == 5)
    }

    @Test func orderedAndPlainTakesSellEachUnitOnce() throws {
        let cluster = try TestCluster(types: Self.types)
        #expect(cluster.call(2, stock(.add(21)) { $0.ordered = .all }).isStored)
        let tokens = (0 ..< 30).map { number in
            cluster.ask(1 + number % 3, stock(.take(1)) { $0.ordered = number % 2 == 0 ? .all : .off })
        }
        cluster.pass(.seconds(2))
        let replies = try tokens.map { try #require(cluster.reply($0)) }
        #expect(replies.count(where: \.isStored) == 21)
        #expect(replies.compactMap(\.failure?.code) == Array(repeating: .operationRefused, count: 9))
        #expect(amount(cluster, through: 1) == 0)
    }

    @Test func whatAnotherOwnerHasTheRightToIsAskedFor() throws {
        let cluster = try TestCluster(types: Self.types)
        add(10, at: 1, cluster)
        for node in [2, 3, 2, 3] { #expect(cluster.call(node, stock(.take(1))).isStored) }
        #expect(amount(cluster, through: 1) == 6)
        // Half of the rights came at once: not each unit was asked for.
        #expect(cluster[2].machine.counters.demands == 1)
        #expect(cluster[3].machine.counters.demands == 1)
    }

    @Test func theLastUnitIsSoldOnceFromWhereverItLies() throws {
        let cluster = try TestCluster(nodes: 5, types: Self.types)
        add(10, at: 1, cluster)
        var sold = 0
        for turn in 0 ..< 25 where cluster.call(turn % 5 + 1, stock(.take(1))).isStored { sold += 1 }
        #expect(sold == 10)
        #expect(amount(cluster, through: 4) == 0)
        let refused = cluster.call(2, stock(.take(1)))
        #expect(refused.failure?.code == .operationRefused)
        #expect(refused.failure?.outcome == .notApplied)
    }

    @Test func moreThanOneHasIsCollectedFromSeveral() throws {
        let cluster = try TestCluster(types: Self.types)
        for node in 1 ... 3 { add(4, at: node, cluster) }
        #expect(cluster.call(2, stock(.take(12))).isStored)
        #expect(amount(cluster, through: 1) == 0)
        #expect(cluster.call(3, stock(.take(1))).failure?.code == .operationRefused)
    }

    @Test func whoIsSilentIsAskedLast() throws {
        let cluster = try TestCluster(types: Self.types)
        add(10, at: 1, cluster)
        add(4, at: 2, cluster)
        cluster.pass(.seconds(1))
        cluster.swallow { _, from, to in (from, to) == (3, 1) }
        #expect(cluster.call(3, stock(.take(1))).failure?.code == .timeout)
        #expect(cluster.call(3, stock(.take(1))).isStored)
    }

    /// Whoever cannot hear the others sells what it has the right to, and nothing else.
    @Test func inAPartitionEachSideSellsWhatItHas() throws {
        let cluster = try TestCluster(types: Self.types)
        add(6, at: 1, cluster)
        #expect(cluster.call(3, stock(.take(1))).isStored)  // Node 3 has got half of them.
        for other in 1 ... 2 { cluster.disconnect(MemberNumber(UInt32(other)), MemberNumber(3)) }
        var sold = [0, 0]
        for (side, node) in [1, 3].enumerated() {
            for _ in 0 ..< 10 where cluster.call(node, stock(.take(1)) { $0.w = .one }).isStored { sold[side] += 1 }
        }
        #expect(sold == [3, 2])
        for other in 1 ... 2 { cluster.connect(MemberNumber(UInt32(other)), MemberNumber(3)) }
        cluster.pass(.seconds(10))
        #expect(amount(cluster, through: 2) == 0)
    }

    /// The asker has missed the versions between, and is still connected to it.
    @Test func anOwnerThatIsNoMemberAnyMoreIsNotWaitedFor() throws {
        let cluster = try TestCluster(nodes: 4, types: Self.types)
        cluster.decidesByHand = true
        let owners = cluster.owners("k", type: "bcounters")
        add(5, at: owners[0], cluster)
        #expect(cluster.call(owners[2], stock(.add(1))).isStored)
        cluster.swallow { _, from, to in from == owners[0] || to == owners[0] }
        let token = cluster.ask(owners[1], stock(.take(1)))
        cluster.settle()
        try #require(cluster.reply(token) == nil)

        let gone = cluster[owners[0]].member
        let lost = try cluster.layout.aborting(lost: [gone])
        let moves = lost.partitions.compactMap { partition -> SlotMove? in
            let slots = Array(lost.slots(of: partition))
            let free = cluster.numbers.first { !slots.contains($0) }!
            return slots.firstIndex(of: gone).map { SlotMove(partition: partition, slot: $0, to: free) }
        }
        let without = try lost.beginning(moves, members: lost.members).finalising().dismissing()
        try #require(without.member(gone) == nil)
        cluster.decide(without, at: owners[1])
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
    }

    @Test func anOwnerThatGoesAwayIsNotWaitedFor() throws {
        let cluster = try TestCluster(types: Self.types)
        add(5, at: 1, cluster)
        #expect(cluster.call(3, stock(.add(1))).isStored)
        cluster.swallow { message, _, to in if case .request = message { to == 1 } else { false } }
        let token = cluster.ask(2, stock(.take(1)))
        cluster.settle()
        #expect(cluster.reply(token) == nil)
        cluster.kill(1)
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true, "node 3 has given")
        #expect(amount(cluster, through: 2) == nil)
        #expect(
            cluster.call(2, get("k", type: "bcounters")).value(BoundedCounter.self)?.amount == 5)
    }

    @Test func whereNobodyAnswersNothingIsApplied() throws {
        let cluster = try TestCluster(types: Self.types)
        add(5, at: 1, cluster)
        cluster.swallow { message, _, to in if case .request = message { to == 1 } else { false } }
        let token = cluster.ask(2, stock(.take(1)) { $0.timeout = .seconds(1) })
        cluster.settle()
        cluster.pass(.seconds(2))
        #expect(cluster.reply(token)?.failure?.code == .timeout)
        #expect(cluster.reply(token)?.failure?.outcome == .notApplied)
        cluster.onSend = nil
        #expect(amount(cluster, through: 3) == 5)
    }

    /// A slot begins to move while an update waits for another owner: the write must reach the successor, too.
    @Test func anUpdateThatWaitsFollowsTheLayout() throws {
        let cluster = try TestCluster(nodes: 4, types: Self.types)
        cluster.decidesByHand = true
        let take = stock(.take(1))
        let group = cluster.layout.group(for: take.key, n: 3)
        let owners = cluster.layout.slots(of: group.partition).map { Int($0.rawValue) }
        let successor = try #require((1 ... 4).first { !owners.contains($0) })
        add(5, at: owners[0], cluster)
        var demand: Message?
        cluster.swallow { message, _, to in
            guard case .request = message, to == owners[0] else { return false }
            demand = message
            return true
        }
        let token = cluster.ask(owners[1], take)
        cluster.settle()
        #expect(cluster.reply(token) == nil)
        // What comes to the successor is what is sent to it, not what it scans.
        cluster.swallow { message, _, _ in message.isScanReply }
        let move = SlotMove(partition: group.partition, slot: 2, to: MemberNumber(UInt32(successor)))
        cluster.decide(try cluster.layout.beginning([move], members: cluster.layout.members), at: owners[1])
        cluster.settle()
        #expect(cluster[owners[1]].machine.counters.demands == 1, "the first demand may still be granted")
        cluster.deliver(try #require(demand), from: owners[1], to: owners[0])
        #expect(cluster.reply(token)?.isStored == true)
        #expect(cluster[successor].engine.get(group, take.key.bytes) != .absent)
    }
}

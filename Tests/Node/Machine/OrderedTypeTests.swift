// Replicated types under ordered commands, on nodes: folds, and the ledger of operation ids.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct OrderedTypeTests {
    private func cluster(_ change: (inout ReplicationSettings, inout Limits) -> Void = { _, _ in }) throws
        -> TestCluster
    {
        var (settings, limits) = (ReplicationSettings.fastRounds(), Limits())
        settings.foldedEntries = 8
        change(&settings, &limits)
        return try TestCluster(settings: settings, limits: limits)
    }

    private func ordered(_ operation: CounterOperation, context: VersionVector? = nil) -> ClientRequest {
        update("k", ReplicatedCounter.self, operation, context: context) { $0.ordered = .all }
    }

    private func count(_ cluster: TestCluster, at node: Int = 1) -> Int64? {
        cluster.call(node, get("k", type: "counters")).value(ReplicatedCounter.self)
    }

    @Test func orderedUpdatesAreFolded() throws {
        let cluster = try cluster()
        for number in 0 ..< 60 {
            let offer = update("k", ReplicatedMaximum.self, Int64(number), bucketType: "maxima") { $0.ordered = .all }
            for request in [ordered(.add(1)), offer] {
                #expect(cluster.call(1 + number % 3, request).receipt.isOrdered)
            }
        }
        cluster.pass(.seconds(10))
        #expect(count(cluster) == 60)
        #expect(cluster.call(2, get("k", type: "maxima")).value(ReplicatedMaximum.self) == 59)
        for type in ["counters", "maxima"] { #expect(cluster.held(3, "k", type: type)?.siblings.count == 2) }
    }

    @Test func theyAreFoldedWhileAnOwnerIsDown() throws {
        let cluster = try cluster { settings, limits in
            settings.largeObjectBytes = 200
            (limits.maxValueBytes, limits.maxObjectBytes) = (1_024, 4_096)
        }
        cluster.kill(3)
        for number in 0 ..< 800 {
            try #require(cluster.call(1, ordered(.add(1))).isStored, "addition \(number)")
            if number % 20 == 19 { cluster.pass(.seconds(1)) }
        }
        #expect(count(cluster) == 800)
    }

    /// The reset has seen three of ten additions, and stays open for long enough to close and fold them all.
    @Test func aFoldWaitsForAResetThatIsNotChosenYet() throws {
        let cluster = try cluster()
        let owners = cluster.owners("k", type: "counters")
        var seen: VersionVector?
        #expect(cluster.call(owners[0], ordered(.add(0))).isStored)
        for number in 1 ... 10 {
            #expect(cluster.call(owners[2], add(1)).isStored)
            if number == 3 { seen = cluster.held(owners[2], "k", type: "counters")?.context }
        }
        // The folding owner hears nothing of the batch, and the holder hears no answer.
        cluster.swallow { message, from, to in
            if case .ordering = message { (from, to) != (owners[0], owners[1]) } else { false }
        }
        var reset = ordered(.reset, context: seen)
        reset.options.timeout = .seconds(30)
        _ = cluster.ask(owners[0], reset)
        cluster.pass(.seconds(8))
        #expect(cluster[owners[2]].machine.counters.folds == 0)
        cluster.onSend = nil
        cluster.pass(.seconds(10))
        #expect(count(cluster) == 7)
    }

    /// Ordered puts of one key, each with an id of this round. Returns the last one.
    private func fillLedger(_ cluster: TestCluster, _ count: UInt64, round: UInt64) -> ClientRequest {
        var request = put("k", "v", type: "lww")
        for number in 1 ... count {
            request.options.operationID = OperationID(client: 5, number: number, round: round)
            #expect(cluster.call(1, request).receipt.isOrdered)
        }
        cluster.settle()
        return request
    }

    /// How many nodes store the ledger of the request's key.
    private func ledgers(_ cluster: TestCluster, of request: ClientRequest) -> Int {
        let (ledger, group) = (cluster.layout.ledgerKey(for: request.key), cluster.layout.group(for: request.key, n: 3))
        return (1 ... 3).count { cluster[$0].engine.keys(in: group, from: ledger.bytes, limit: 1) == [ledger.bytes] }
    }

    @Test(arguments: [false, true]) func anIdleLedgerGoesAndTheClusterRests(afterRestart: Bool) throws {
        let cluster = try cluster { settings, _ in settings.roundInterval = ReplicationSettings().roundInterval }
        let request = fillLedger(cluster, 100, round: cluster.reclaim(1).round)
        for node in 1 ... 3 where afterRestart {
            cluster.restart(node)
            cluster[node].engine.readsAreSlow = true
        }
        cluster.pass(.seconds(30))
        #expect(ledgers(cluster, of: request) == 3 && cluster.call(2, request).isStored)
        var sweep = request
        sweep.key = cluster.layout.ledgerKey(for: request.key)
        sweep.operation = .update(OperationLedger.Record.sweep(in: 99).canonicalBytes(), context: nil, id: nil)
        #expect(cluster.call(2, sweep).result.failure?.code == .badRequest, "no client sweeps")
        cluster.pass(.seconds(120))
        #expect(ledgers(cluster, of: request) == 0)
        #expect(cluster.call(2, request).result.failure?.code == .operationTooOld)
        let round = cluster.reclaim(1).round
        cluster.pass(.seconds(130))
        #expect(cluster.reclaim(1).round == round)
        #expect((1 ... 3).reduce(0) { $0 + cluster[$1].machine.counters.endings } == 1)
    }

    @Test func anIdleLedgerKeepsMadeUpIDsForADay() throws {
        let cluster = try cluster()
        let request = fillLedger(cluster, 3, round: 0)
        for (hours, expected) in [(23, 3), (24, 0)] {
            for member in cluster.numbers { cluster.skews[member] = .seconds(3_600) * Int64(hours) }
            cluster.pass(.seconds(100))
            #expect(ledgers(cluster, of: request) == expected)
        }
    }

    @Test func aFewIDsAreNotWorthARound() throws {
        let cluster = try cluster()
        let round = cluster.reclaim(1).round
        let request = fillLedger(cluster, 3, round: round)
        cluster.pass(.seconds(130))
        #expect(ledgers(cluster, of: request) == 3 && cluster.reclaim(1).round == round)
    }

    @Test func theLedgerLiesWithItsKeysAndIsNotListed() throws {
        let cluster = try cluster()
        for name in (0 ..< 40).map({ "k\($0)" }) {
            let ledger = cluster.layout.ledgerKey(for: key(name))
            #expect(ledger.isReserved && ledger.type == key(name).type)
            #expect(cluster.layout.partition(for: ledger) == cluster.layout.partition(for: key(name)))
        }
        var request = put("k", "v")
        request.options.operationID = OperationID(client: 5, number: 1)
        #expect(cluster.call(1, request).receipt.isOrdered)
        cluster.settle()
        let (token, group) = (ReplyToken(rawValue: 1 << 40), cluster.layout.group(for: request.key, n: 3))
        try #require(cluster[2].engine.get(group, cluster.layout.ledgerKey(for: request.key).bytes) != .absent)
        let page = ListPage(
            exchange: 0, epoch: Epoch(0), group: group, question: .buckets(type: request.key.type), maxItems: 10)
        cluster.feed(.list(token, page), to: MemberNumber(2))
        cluster.settle()
        #expect(cluster.listed[token] == .items([ListedPage.Item(name: request.key.bucket)], next: nil))
    }
}

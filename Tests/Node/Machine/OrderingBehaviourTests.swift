// Ordered commands as clients meet them, at default settings: what they cost, and what they answer under faults.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct OrderingBehaviourTests {
    private static let redis = [BucketType(name: "default", n: 3, kind: .redis)]

    /// Three nodes, of which the first owner of "k" has created that key and holds its group.
    private func cluster() throws -> (cluster: TestCluster, holder: Int, others: [Int]) {
        let cluster = try TestCluster()
        let owners = cluster.owners("k")
        try #require(cluster.call(owners[0], create("k", "first")).isStored)
        cluster.pass(.seconds(1))
        return (cluster, owners[0], Array(owners.dropFirst()))
    }

    @Test(arguments: [3, 5], 1 ... 3 as ClosedRange<UInt64>) func aRaceHasOneWinner(nodes: Int, seed: UInt64) throws {
        let cluster = try TestCluster(nodes: nodes, seed: seed)
        let tokens = (1 ... nodes).map { cluster.ask($0, create("k", "\($0)")) }
        cluster.pass(.seconds(1))
        let replies = tokens.compactMap(cluster.reply)
        #expect(replies.count(where: \.isStored) == 1 && replies.count(where: \.isUnmet) == nodes - 1)
        #expect(replies.allSatisfy { $0.receipt.isOrdered })
    }

    /// A holder that is one round behind may still run an earlier try of the id.
    @Test func anIDThatIsTooOldSaysNothingOfEarlierTries() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        var late = create("k", "late")
        late.options.operationID = OperationID(
            client: 1, number: 1, round: cluster.call(1, put("gone", "v")).receipt.round)
        try #require(cluster.call(1, delete("gone")).isStored)
        cluster.pass(.seconds(20))
        let reply = cluster.call(2, late)
        #expect(reply.failure?.code == .operationTooOld && !reply.receipt.isOrdered, "\(reply)")
    }

    // MARK: Costs

    @Test func aCommandAtTheHolderTakesOneRoundTripAndOneFsync() throws {
        let (cluster, holder, _) = try cluster()
        var sent: [MessageKind] = []
        cluster.swallow { message, _, _ in
            sent.append(message.kind)
            return false
        }
        for node in 1 ... 3 { cluster[node].diskHangs = true }
        let token = cluster.ask(holder, replace("k", "second"))
        cluster.settle()
        #expect(sent == [.ordering, .ordering] && cluster.reply(token) == nil)
        for node in 1 ... 3 {
            try #require(cluster[node].disk.count == 1)
            let fsync = DiskCompletion(id: cluster[node].disk.removeFirst().id, outcome: .done([]))
            cluster.feed(.disk(fsync), to: MemberNumber(UInt32(node)))
        }
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        #expect(sent == Array(repeating: .ordering, count: 6), "accept, accepted and chosen, for each other owner")
    }

    @Test func aFailedConditionWritesNothing() throws {
        let (cluster, holder, _) = try cluster()
        let before = (1 ... 3).map { cluster[$0].engine.appliedBatches }
        let reply = cluster.call(holder, create("k", "second"))
        cluster.settle()
        #expect(reply.isUnmet && reply.receipt.position == 1)
        #expect((1 ... 3).map { cluster[$0].engine.appliedBatches } == before)
    }

    @Test func theCommandsOfATickShareABatch() throws {
        let cluster = try TestCluster(types: Self.redis)
        let holder = cluster.owners("k")[0]
        try #require(cluster.call(holder, increment).isStored)
        let before = cluster[holder].machine.counters.orderedBatches
        let tokens = cluster.ask(holder, Array(repeating: increment, count: 20))
        cluster.settle()
        #expect(tokens.map { cluster.reply($0)?.redisText } == (2 ... 21).map { "\($0)" })
        #expect(tokens.map { cluster.reply($0)?.receipt.position } == (2 ... 21).map { $0 })
        #expect(cluster[holder].machine.counters.orderedBatches == before + 1)
    }

    // MARK: Without a majority

    @Test(arguments: [false, true]) func aMinorityNeverSaysThatAConditionFailed(isSilent: Bool) throws {
        let (cluster, holder, others) = try cluster()
        if isSilent { cluster.part(holder) } else { others.forEach(cluster.kill) }
        let refusal = try #require(cluster.call(holder, create("k", "second")).failure)
        #expect([.insufficientReplicas, .timeout].contains(refusal.code) && refusal.outcome == .notApplied)
        #expect(cluster.call(holder, orderedGet("k")).failure != nil)
        #expect(cluster.call(holder, put("k", "plain") { $0.w = .one }).isStored, "plain writes stay available")
    }

    @Test func aProposedWriteEndsAsUnknown() throws {
        let (cluster, holder, _) = try cluster()
        cluster.part(holder)
        #expect(cluster.call(holder, replace("k", "second")).failure?.outcome == .unknown)
        #expect(cluster.held(holder, "k")?.values == ["first"])
    }

    // MARK: Crashes and moves

    @Test func commandsAreAnsweredWithinASecondOfTheHoldersDeath() throws {
        let (cluster, holder, others) = try cluster()
        cluster.kill(holder)
        let tokens = others.map { cluster.ask($0, replace("k", "\($0)")) }
        cluster.pass(.seconds(1))
        #expect(tokens.allSatisfy { cluster.reply($0)?.isStored == true })
    }

    @Test func aCommandWithAnIDDoesNotWaitForASilentHolder() throws {
        let (cluster, holder, others) = try cluster()
        cluster.part(holder)
        let name = try #require(cluster.neighbours(of: "k", "n").first)
        let reply = cluster.call(others[1], create(name, "v", id: OperationID(client: 1, number: 1)))
        #expect(reply.isStored && reply.receipt.duration <= .seconds(1), "\(reply)")
    }

    @Test func aBatchThatNobodyHasAppliedIsAppliedAfterARestart() throws {
        let (cluster, holder, _) = try cluster()
        cluster.swallow { message, _, to in message.kind == .ordering && to == holder }
        _ = cluster.ask(holder, replace("k", "second"))
        cluster.settle()
        for node in 1 ... 3 {
            #expect(cluster.held(node, "k")?.values == ["first"])
            cluster.kill(node)
        }
        cluster.onSend = nil
        for node in 1 ... 3 { cluster.restart(node) }
        cluster.pass(.seconds(5))
        for node in 1 ... 3 {
            #expect(cluster.held(node, "k")?.values == ["second"])
            #expect(!cluster[node].machine.hasOrderingWork)
        }
    }

    /// Each version of the layout arrives so many events after a wave of commands.
    @Test(arguments: [0, 1, 2, 3, 5, 8, 13, 21]) func clientsDoNotNoticeAMove(events: Int) throws {
        let move = try Handover(types: Self.redis)
        let cluster = move.cluster
        var tokens: [UInt64] = []
        func wave(andThen change: () throws -> Void) rethrows {
            tokens += (1 ... 4).map { cluster.ask($0, increment) }
            for _ in 0 ..< events { cluster.step() }
            try change()
            tokens += (1 ... 4).map { cluster.ask($0, increment) }
            cluster.pass(.seconds(3))
        }
        wave {}
        try wave { try move.decide() }
        wave {}
        wave { move.finalise(at: move.second) }
        wave {}
        #expect(tokens.compactMap { cluster.reply($0)?.failure } == [])
        #expect(tokens.compactMap { cluster.reply($0)?.redisText.flatMap { Int($0) } }.sorted() == Array(1 ... 40))
    }

    // MARK: Disks

    @Test(arguments: [false, true]) func aKeyCanBeDeletedOnFullDisks(hasHolderRoom: Bool) throws {
        let (cluster, holder, others) = try cluster()
        for node in hasHolderRoom ? others : [holder] + others { cluster[node].engine.room = 0 }
        let large = String(repeating: "x", count: 10_000)
        let growing = cluster.call(holder, replace("k", large))
        #expect(growing.isStored ? hasHolderRoom : growing.failure?.code == .diskFull, "\(growing.result)")
        cluster.pass(.seconds(1))
        let deletion = cluster.call(holder, orderedDelete("k"))
        #expect(deletion.isStored, "\(deletion.result)")
        #expect(cluster.call(others[0], get("k")).values == [])
        for node in 1 ... 3 { cluster[node].engine.room = nil }
        cluster.pass(.seconds(3))
        #expect(cluster.call(holder, create("k", large)).isStored)
    }

    @Test(arguments: 0 ..< 3) func aCorruptRecordIsNotTakenForAnAbsentKey(place: Int) throws {
        let (cluster, holder, others) = try cluster()
        let damaged = ([holder] + others)[place]
        cluster[damaged].engine.corrupt = [key("k").bytes]
        let reply = cluster.call(holder, create("k", "second"))
        #expect(reply.isUnmet, "\(reply.result)")
        #expect(cluster.call(holder, replace("k", "third")).isStored)
        cluster.pass(.seconds(5))
        for node in 1 ... 3 { #expect(cluster.held(node, "k")?.values == ["third"]) }
    }

    @Test(arguments: 1 ... 3 as ClosedRange<UInt64>) func recordsOnDiskAreReadForEachStep(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed, types: Self.redis)
        let owners = cluster.owners("k")
        for node in owners { cluster[node].engine.readsAreSlow = true }
        var tokens: [UInt64] = []
        for wave in 0 ..< 4 {
            if wave == 2 { cluster.kill(owners[0]) }
            tokens += owners.dropFirst().flatMap { cluster.ask($0, [increment, increment]) }
            cluster.pass(.seconds(1))
        }
        #expect(tokens.compactMap { cluster.reply($0)?.redisText.flatMap { Int($0) } }.sorted() == Array(1 ... 16))
    }

    /// Each event of a large object is a record of its own. The first must not pass for a write that the batch has missed.
    @Test func aBatchIsCompletedIfACrashHasLeftOnlyItsFirstEvent() throws {
        let cluster = try TestCluster(types: Self.redis)
        let owners = cluster.owners("k")
        let members = (0 ..< 902).map { ByteBuffer(string: "member \($0)") }
        func add(_ range: Range<Int>) -> ClientRequest { redisCommand(.addMembers(ElementList(Array(members[range])))) }
        try #require(cluster.call(owners[0], add(0 ..< 900)).isStored)
        cluster.pass(.seconds(1))
        cluster.kill(owners[2])

        let engine = cluster[owners[0]].engine
        var torn: ToyEngine?
        engine.afterApply = { batch in if torn == nil, !batch.changes.isEmpty { torn = engine.backup() } }
        cluster.swallow { _, from, _ in from == owners[0] && torn != nil }
        let tokens = cluster.ask(owners[0], [add(900 ..< 901), add(901 ..< 902)])
        cluster.settle()
        engine.afterApply = nil
        try #require(tokens.allSatisfy { cluster.reply($0)?.isStored == true })
        let left = try #require(torn)
        try #require(left.log.count < engine.log.count)

        cluster.onSend = nil
        cluster.restart(owners[0], from: left)
        cluster.pass(.seconds(5))
        let all = RedisValue(.set(ElementList(members).elements), until: nil)
        #expect(cluster.call(owners[1], get("k")).value(RedisUnion.self) == all)
    }

    /// A large object's writes travel as events, which apply only over their base.
    @Test func anOwnerThatMissedEventsOfALargeObjectCatchesUp() throws {
        let cluster = try TestCluster(types: Self.redis)
        let owners = cluster.owners("k")
        func add(_ members: Range<Int>) -> ClientRequest {
            redisCommand(.addMembers(ElementList(members.map { ByteBuffer(string: "member \($0)") })))
        }
        try #require(cluster.call(owners[0], add(0 ..< 900)).isStored)
        cluster.settle()
        cluster.kill(owners[2])
        for number in 900 ..< 903 { #expect(cluster.call(owners[0], add(number ..< number + 1)).isStored) }
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.restart(owners[2])
        cluster.pass(.seconds(1))
        cluster.kill(owners[0])
        #expect(cluster.call(owners[1], add(903 ..< 904)).isStored)
        cluster.settle()
        #expect(cluster.held(owners[2], "k") == cluster.held(owners[1], "k"))
        let members = ElementList((0 ..< 904).map { ByteBuffer(string: "member \($0)") }).elements
        #expect(cluster.call(owners[2], get("k")).value(RedisUnion.self) == RedisValue(.set(members), until: nil))
    }
}

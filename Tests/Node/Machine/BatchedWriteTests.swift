// The writes of a tick travel together. Each has the result that it would have alone, also when something fails.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTestSupport
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct BatchedWriteTests {
    private let names = (0 ..< 8).map { "k\($0)" }

    private func cluster(nodes: Int = 3, batches: Bool = true) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.membership.probeInterval = .seconds(60)
        let cluster = try TestCluster(nodes: nodes, settings: settings)
        (cluster.showsBatches, cluster.splitsBatches) = (true, !batches)
        return cluster
    }

    private func set(
        _ name: String, _ value: String, _ change: (inout RequestOptions) -> Void = { _ in }
    ) -> ClientRequest {
        update(name, RedisUnion.self, .assign(ByteBuffer(string: value)), bucketType: "redis", change)
    }

    /// How many writes each message has that an owner is sent.
    private final class Sent {
        var sizes: [Int: [Int]] = [:]
        var isLost = false

        init(_ cluster: TestCluster) {
            cluster.swallow { message, _, to in
                switch message {
                case .store: self.sizes[to, default: []].append(1)
                case .storeBatch(let batch): self.sizes[to, default: []].append(batch.stores.count)
                default: return false
                }
                return self.isLost
            }
        }
    }

    // MARK: The same as single stores

    /// - Parameter quorum: of the writes that do not ask for one owner only.
    private func draw(_ draws: inout SeededGenerator, seen: [ObjectKey: VersionVector], quorum: Quorum?)
        -> ClientRequest
    {
        let (name, value) = ("k\(draws.below(4))", String(repeating: "7", count: draws.below(3) * draws.below(100)))
        let (type, w) = (
            ["default", "lww"][draws.below(2)], draws.chance(1, in: 4) ? .one : quorum
        )
        let context = draws.chance(2, in: 3) ? seen[key(name, type: type)] : nil
        func redis(_ operation: RedisOperation) -> ClientRequest {
            update(name, RedisUnion.self, operation, bucketType: "redis") { ($0.w, $0.ordered) = (w, .off) }
        }
        switch draws.below(12) {
        case 0: return delete(name, context: context ?? VersionVector(), type: type) { $0.w = w }
        case 1: return redis(.addMembers(ElementList([ByteBuffer(string: value)]), replacing: true))
        case 2: return redis(.assign(ByteBuffer(string: value), .kept))
        case 3: return redis(.assign(ByteBuffer(string: value), .until(WallTime(milliseconds: 1 << 50))))
        case 4 ..< 7: return redis(.assign(ByteBuffer(string: value)))
        default: return put(name, value, context: context, type: type) { $0.w = w }
        }
    }

    @Test(arguments: 1 ... 6 * UInt64(seedsFactor)) func recordsAndAnswersAreThoseOfSingleStores(seed: UInt64) throws {
        let clusters = [try cluster(), try cluster(batches: false)]
        var draws = SeededGenerator(seed: seed)
        var seen: [ObjectKey: VersionVector] = [:]
        for step in 1 ... 40 {
            // Two nodes write at once in one step of four.
            let isRacing = draws.below(4) == 3
            // The order of the answers to context queries must not matter: racing writes ask nobody, and others all ask alike.
            let quorum: Quorum? = isRacing ? .one : draws.chance(1, in: 3) ? .all : nil
            let bursts = (0 ..< (isRacing ? 2 : 1)).map { _ in
                (
                    node: 1 + draws.below(3),
                    requests: (0 ... draws.below(8)).map { _ in draw(&draws, seen: seen, quorum: quorum) }
                )
            }
            let replies = try clusters.map { cluster in
                cluster.pass(TimeSpan(nanoseconds: 2_000_000_000 + Int64(step) * 5_000_000 - cluster.clock))
                let tokens = bursts.flatMap { cluster.ask($0.node, $0.requests) }
                cluster.settle()
                return try tokens.map { try #require(cluster.reply($0)) }
            }
            for (request, (batched, single)) in zip(bursts.flatMap(\.requests), zip(replies[0], replies[1])) {
                try #require(batched.result == single.result, "step \(step): \(request)")
                let (a, b) = (batched.receipt, single.receipt)
                try #require(a.written == b.written && a.asked == b.asked, "step \(step): \(request)")
                try #require((a.met, a.metPrimary, a.metDurable) == (b.met, b.metPrimary, b.metDurable))
                try #require(Set(a.responders.map(\.member)).count == a.met)
                seen[request.key] = batched.context
                for node in 1 ... 3 {
                    let group = clusters[0].layout.group(for: request.key, n: 3)
                    let records = clusters.map { $0[node].engine.get(group, request.key.bytes) }
                    try #require(records[0] == records[1], "step \(step), n\(node): \(request)")
                }
            }
        }
        for node in 1 ... 3 {
            let counters = clusters.map { $0[node].machine.counters }
            #expect(counters[0].discardedSiblings == counters[1].discardedSiblings)
            #expect((counters[0].stores, counters[0].puts) == (counters[1].stores, counters[1].puts))
            #expect(counters[0].batchedWrites > 5 && counters[0].storeBatches > 0 && counters[1].storeBatches == 0)
        }
    }

    /// What a restart builds its clocks of. (Where nodes write at once, annotations depend on the order in which the messages come.)
    @Test func soAreTheAnnotationsOfTheRecords() throws {
        let logs = try [cluster(), cluster(batches: false)].map { cluster in
            for node in [1, 2, 1] {
                _ = cluster.ask(node, names.map { set($0, "v") })
                cluster.settle()
            }
            return (1 ... 3).map { cluster[$0].engine.log.map { [$0.key, $0.note] } }
        }
        #expect(logs[0] == logs[1] && logs[0].allSatisfy { $0.count == 3 * names.count })
    }

    // MARK: Together

    @Test func theWritesOfATickAreOneMessage() throws {
        let cluster = try cluster()
        let sent = Sent(cluster)
        let writes = cluster.ask(1, names.map { set($0, "v") })
        cluster.settle()
        #expect(sent.sizes == [2: [8], 3: [8]])
        #expect(writes.allSatisfy { cluster.reply($0)?.receipt.metDurable == 2 })
        #expect(cluster[1].machine.underWay == 0)
    }

    @Test func noneIsAnsweredBeforeItsQuorumHasItSafe() throws {
        let cluster = try cluster()
        for hanging in [[1, 2], [2, 3], [1, 3]] {
            for node in hanging { cluster[node].diskHangs = true }
            let writes = cluster.ask(1, names.map { set($0, "v") })
            cluster.settle()
            #expect(writes.allSatisfy { cluster.reply($0) == nil } && cluster[1].machine.underWay == names.count)
            cluster[hanging[1]].diskHangs = false
            cluster.settle()
            for write in writes {
                let members = cluster.reply(write)?.receipt.responders.map { Int($0.member.rawValue) }
                #expect(members == [6 - hanging[0] - hanging[1], hanging[1]])
            }
            cluster[hanging[0]].diskHangs = false
            cluster.settle()
        }
    }

    @Test func anOwnerThatAnswersTwiceCountsOnce() throws {
        let cluster = try cluster()
        (cluster[1].diskHangs, cluster[3].diskHangs) = (true, true)
        var answer: Message?
        cluster.swallow { message, _, _ in
            if case .storeReply = message { answer = message }
            return false
        }
        let writes = cluster.ask(1, names.map { set($0, "v") })
        cluster.settle()
        cluster.deliver(try #require(answer), from: 2, to: 1)
        #expect(writes.allSatisfy { cluster.reply($0) == nil })
    }

    @Test func eachHasItsOwnQuorumAndOwners() throws {
        let cluster = try cluster(nodes: 5)
        let many = (0 ..< 40).map { "k\($0)" }
        let writes = cluster.ask(
            1, many.indices.map { place in put(many[place], "v") { $0.w = .count(1 + place % 3) } })
        cluster.settle()
        for (place, name) in many.enumerated() {
            #expect(cluster.reply(writes[place])?.receipt.met == 1 + place % 3)
            #expect((1 ... 5).filter { cluster.held($0, name) != nil } == cluster.owners(name).sorted())
        }
    }

    @Test func andThePropertiesOfItsBucket() throws {
        let cluster = try cluster()
        let keys = ["b", "strict", "b"].map { ObjectKey(type: "lww", bucket: $0, key: "k") }
        var properties = BucketProperties()
        properties.w = .all
        let change = PropertiesChange(
            bucket: keys[1].prefixes.bucket, patch: PropertiesPatch(replacingAllWith: properties))
        cluster.feed(.setProperties(ReplyToken(rawValue: 9_000), change), to: MemberNumber(1))
        cluster.settle()
        let writes = cluster.ask(1, keys.map { ClientRequest(key: $0, operation: put("k", "v").operation) })
        cluster.settle()
        #expect(writes.map { cluster.reply($0)?.receipt.met } == [2, 3, 2])
    }

    @Test func theyLeaveBeforeAWriteThatBuildsOnThem() throws {
        let cluster = try cluster()
        var sent: [String] = []
        cluster.swallow { message, _, to in
            for case .store(let store) in message.parts where to == 2 {
                sent.append(String(buffer: store.key.key))
            }
            return false
        }
        let append = update("k1", RedisUnion.self, .append(ByteBuffer(string: "w")), bucketType: "redis") {
            $0.ordered = .off
        }
        _ = cluster.ask(1, [set("k0", "v"), set("k1", "v"), append, set("k2", "v")])
        cluster.settle()
        #expect(sent == ["k0", "k1", "k2", "k1"], "the append waits for the write of its key, and no other write does")
    }

    @Test func aMessageIsBounded() throws {
        let cluster = try cluster()
        let sent = Sent(cluster)
        _ = cluster.ask(1, (0 ..< 20).map { set("k\($0)", String(repeating: "v", count: 4_096)) })
        cluster.settle()
        #expect(sent.sizes[2] == [7, 7, 6], "at most 32 KiB each")
    }

    // MARK: Failures

    @Test(arguments: [false, true]) func theyFailWithTheirOwnersDisks(atTheBarrier: Bool) throws {
        let cluster = try cluster()
        for node in [2, 3] {
            if atTheBarrier {
                cluster[node].engine.barrierFailure = .io("told so")
            } else {
                cluster[node].engine.refusal = .diskFull("told so")
            }
        }
        let writes = cluster.ask(1, names.map { set($0, "v") })
        cluster.settle()
        #expect(writes.allSatisfy { cluster.reply($0)?.failure?.outcome == .unknown })
        #expect(cluster[1].machine.underWay == 0)
    }

    @Test func whatTheOwnStoreRefusesIsNotSent() throws {
        let cluster = try cluster()
        let sent = Sent(cluster)
        cluster[1].engine.refusal = .diskFull("told so")
        let writes = cluster.ask(1, [set("k", "a"), set("k", "b")])
        cluster.settle()
        #expect(writes.allSatisfy { cluster.reply($0)?.failure?.outcome == .notApplied } && sent.sizes.isEmpty)
        cluster[1].engine.refusal = nil
        let next = cluster.ask(1, [set("k", "c"), set("k", "d")])
        cluster.settle()
        #expect(next.allSatisfy { cluster.reply($0)?.isStored == true } && sent.sizes == [2: [2], 3: [2]])
    }

    @Test(arguments: [false, true]) func theyEndAtTheirDeadlineOrWithTheConnections(isCut: Bool) throws {
        let cluster = try cluster()
        Sent(cluster).isLost = true
        let writes = cluster.ask(1, names.map { set($0, "v") { $0.timeout = .seconds(1) } })
        cluster.pass(.milliseconds(900))
        #expect(writes.allSatisfy { cluster.reply($0) == nil })
        if isCut { for node in [2, 3] { cluster.kill(node) } } else { cluster.pass(.milliseconds(200)) }
        for write in writes {
            let reply = try #require(cluster.reply(write))
            #expect(reply.failure?.code == (isCut ? .insufficientReplicas : .timeout))
            #expect(reply.failure?.outcome == .unknown && reply.receipt.met == 1)
        }
    }

    @Test func fallbacksStandInForOwnersThatAreSilent() throws {
        let cluster = try cluster(nodes: 5)
        let (owners, together) = (cluster.owners("k"), Array(cluster.neighbours(of: "k", "n").prefix(4)))
        cluster.swallow { _, _, to in owners.dropFirst().contains(to) }
        let writes = cluster.ask(owners[0], together.map { put($0, "of \($0)") })
        cluster.pass(.seconds(2))
        #expect(writes.allSatisfy { cluster.reply($0)?.receipt.responders.map(\.role) == [.primary, .fallback] })
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(together.allSatisfy { cluster.held(owners[1], $0)?.values == ["of \($0)"] })
    }

    @Test func aRepetitionIsNotMintedAgain() throws {
        let cluster = try cluster()
        let request = Request(
            id: RequestID(origin: 7, sequence: 1), epoch: cluster.layout.epoch, timeLeft: .seconds(1),
            request: put("k", "v", type: "lww"))
        let input = Input.connection(.request(request), from: ConnectionToken(rawValue: 1))
        cluster.feed([input, input], to: MemberNumber(1))
        cluster.settle()
        cluster.feed(input, to: MemberNumber(1))
        #expect(cluster.connectionReplies[request.id]?.map(\.receipt.written?.counter) == [1, 1])
        #expect(cluster[1].machine.ownWrites == 1)
    }

    // MARK: At the other owners

    /// Rule 3, in the midst of others.
    @Test func oneWhoseMinterForgotAnEventIsRefusedAlone() throws {
        let cluster = try cluster()
        let first = cluster.ask(1, names.map { put($0, "first") })
        cluster.settle()
        let lost = key("k3")
        cluster[1].engine.lose(cluster.layout.group(for: lost, n: 3), lost.bytes)
        let second = zip(names, first).map { put($0, "second", context: $0 == "k3" ? nil : cluster.reply($1)?.context) }
        let writes = cluster.ask(1, second)
        cluster.settle()
        #expect(writes.map { cluster.reply($0)?.isStored } == names.map { $0 != "k3" })
        #expect(cluster.held(2, "k3")?.values == ["first"])
    }

    /// Rule 5: the write comes again to an owner that has lost it without noticing.
    @Test func oneThatShowsALossIsRefused() throws {
        let cluster = try cluster()
        var batch: Message?
        cluster.swallow { message, _, _ in
            if case .storeBatch = message { batch = message }
            return false
        }
        _ = cluster.ask(1, names.map { put($0, "v") })
        cluster.settle()
        cluster[3].engine.lose(cluster.layout.group(for: key("k3"), n: 3), key("k3").bytes)
        cluster.deliver(try #require(batch), from: 1, to: 3)
        #expect(cluster[3].notes.contains(.quarantined))
    }

    /// Rule 4: the second one tells of a write that the third owner has missed, and will never be sent.
    @Test func whatItsContextNamesIsHandledWithIt() throws {
        let cluster = try cluster()
        cluster.swallow { _, _, to in to == 3 }
        #expect(cluster.call(1, set("k", "missed")).isStored)
        cluster.onSend = nil
        #expect(cluster.call(2, set("k", "v") { $0.w = .all }).isStored)
        cluster.pass(.seconds(10))
        #expect(cluster[3].machine.counters.pulls == 0)
    }

    /// Rule 2: the first waits for the record; the second comes when that is at hand.
    @Test func whoWaitsForTheDiskGoesOverIt() throws {
        let cluster = try cluster()
        let context = cluster.call(1, put("k", "old") { $0.w = .all }).context
        cluster.settle()
        cluster[1].engine.readsAreSlow = true
        _ = cluster.ask(1, put("k", "slow", context: context))
        cluster[1].engine.readsAreSlow = false
        _ = cluster.ask(1, put("k", "fast", context: context))
        cluster.settle()
        #expect(cluster.held(1, "k")?.values == ["fast", "slow"])
    }
}

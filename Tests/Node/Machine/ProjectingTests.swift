// Requests about few entries of a large collection: little travels, the answer is that of the whole, and no part is ever stored.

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

@Suite struct ProjectingTests {
    /// Also where an owner has not got another field yet.
    @Test(arguments: [Quorum.one, .quorum, .all]) func littleTravelsForARead(r: Quorum) throws {
        let hash = try LargeHash()
        hash.write(hash.renew(9), missedBy: 1)
        for node in 1 ... 5 {
            #expect(try hash.read(7, at: node, r: r) == "old" && hash.bytes < 500, "n\(node): \(hash.bytes)")
            #expect(try hash.read(999, at: node, r: r) == nil && hash.bytes < 500, "n\(node): \(hash.bytes)")
        }
        #expect(hash.replicas.map(\.siblings.count) == [300, 300, 300])
    }

    @Test func equalOwnersOnlyConfirm() throws {
        let hash = try LargeHash()
        func confirmations() -> [Int] { hash.owners.map { Int(hash.cluster[$0].machine.counters.digestHits) } }
        let before = confirmations()
        #expect(try hash.read(7, at: hash.owners[0], r: .all) == "old")
        #expect(zip(confirmations(), before).map { $0 - $1 } == [0, 1, 1])
    }

    @Test func norFromTheDisk() throws {
        let hash = try LargeHash(knownBytes: 0)
        for owner in hash.owners { hash.cluster[owner].engine.readsAreSlow = true }
        for node in 1 ... 5 { #expect(try hash.read(7, at: node) == "old" && hash.bytes < 500, "\(hash.bytes)") }
    }

    /// A fallback that is asked itself has the whole at hand, beside the projections of the others.
    @Test func norFromAFallback() throws {
        let hash = try LargeHash()
        hash.cluster.kill(hash.owners[2])
        hash.write(hash.renew(7))
        #expect(hash.strangers.contains { !hash.cluster.status($0).hints.isEmpty })
        for node in hash.strangers {
            #expect(try hash.read(7, at: node, r: .all) == "new" && hash.bytes < 500, "\(hash.bytes)")
        }
    }

    @Test(arguments: [false, true]) func fallbacksAreAskedWhereOwnersDoNotDo(isSilent: Bool) throws {
        let hash = try LargeHash()
        let (cluster, readers) = (hash.cluster, hash.strangers + [hash.owners[0]])
        cluster.kill(hash.owners[2])
        hash.write(hash.renew(7))
        for node in readers { #expect(try hash.read(7, at: node) == "new") }
        #expect(cluster.call(hash.owners[0], get("k", type: "redis")).object?.siblings.count == 300)
        cluster.settle()
        #expect(hash.strangers.allSatisfy { cluster[$0].machine.counters.fetches == 0 })
        if !isSilent { cluster[hash.owners[1]].engine.corrupt.insert(key("k", type: "redis").bytes) }
        hash.deaf = hash.owners[1]
        if isSilent { cluster.onSend = { message, _, to in message.kind != .fetch || Int(to.rawValue) != hash.deaf } }
        for node in readers { #expect(try hash.read(7, at: node) == "new") }
    }

    @Test(arguments: [false, true]) func anOwnerThatDiffersSendsWhatItHasInItsFirstAnswer(isWhole: Bool) throws {
        let hash = try LargeHash()
        hash.write(hash.renew(9), missedBy: 1)
        var fetches = 0
        hash.cluster.swallow { message, _, _ in
            if message.isFetch { fetches += 1 }
            return message.isFetch && fetches > 1
        }
        let request = get("k", type: "redis") { $0.projection = isWhole ? nil : Projection(onto: [hash.name(9)]) }
        let object = try #require(hash.cluster.call(hash.owners[1], request).object)
        #expect(try hash.text(9, in: object) == "new" && object.siblings.count == (isWhole ? 300 : 2))
    }

    @Test(arguments: 1 ... 5) func aFieldThatAlwaysDiffersIsReadWholeOnceInATick(node: Int) throws {
        let hash = try LargeHash(tick: .seconds(10))
        for turn in 0 ..< 6 {
            let isRemoval = turn.isMultiple(of: 2)
            hash.write(isRemoval ? .take(ElementList(hash.name(7)), from: .hash) : hash.renew(7), missedBy: 1)
            #expect(try hash.read(7, at: node, r: .all) == (isRemoval ? nil : "new"))
            #expect((hash.bytes < 500) == (turn > 0), "\(turn): \(hash.bytes)")
        }
        hash.cluster.pass(.seconds(10))
        hash.write(hash.renew(7), missedBy: 1)
        #expect(try hash.read(7, at: node, r: .all) == "new" && hash.areEqual)
    }

    /// The merge of these projections has no entry at all.
    @Test(arguments: 1 ... 5) func theKeyIsThereThoughItsFirstEntryHasGone(node: Int) throws {
        let hash = try LargeHash()
        hash.write(.take(ElementList(hash.name(0)), from: .hash), missedBy: 1)
        let request = get("k", type: "redis") { ($0.projection, $0.r) = (Projection(onto: []), .all) }
        #expect(try RedisUnion.isThere(#require(hash.cluster.call(node, request).object)))
    }

    /// The remover's projection has no note of the five that it took.
    @Test(arguments: 1 ... 5) func aSumThatWentOnIsReadLessWhatWasTaken(node: Int) throws {
        let hash = try LargeHash()
        func write(_ operation: RedisOperation, at owner: Int) {
            var request = update("k", RedisUnion.self, operation, bucketType: "redis")
            request.options.w = .one
            _ = hash.cluster.call(hash.owners[owner], request)
            hash.cluster.settle()
        }
        write(.add(RedisNumber(5), to: .field(hash.name(999)), isWhole: true), at: 0)
        hash.cluster.swallow { message, _, _ in message.kind == .store }
        write(.take(ElementList(hash.name(999)), from: .hash), at: 1)
        write(.add(RedisNumber(2), to: .field(hash.name(999)), isWhole: true), at: 0)
        #expect(try hash.read(999, at: node, r: .all) == "2")
    }

    @Test func norForTheAnswerToAWrite() throws {
        let hash = try LargeHash()
        var request = update("k", RedisUnion.self, hash.renew(7), bucketType: "redis")
        request.options.returnBody = true
        request.options.projection = Projection(onto: [hash.name(7)])
        guard case .stored(_, let object?) = hash.cluster.call(hash.strangers[0], request).result else {
            Issue.record("no object has come")
            return
        }
        #expect(try hash.text(7, in: object) == "new" && hash.bytes < 500)
    }

    @Test(arguments: 1 ... 5, [false, true]) func aDifferenceInWhatIsAskedForIsRepaired(node: Int, isRemoval: Bool)
        throws
    {
        let hash = try LargeHash()
        hash.write(isRemoval ? .take(ElementList(hash.name(7)), from: .hash) : hash.renew(7), missedBy: 1)
        for r in [Quorum.quorum, .all] { #expect(try hash.read(7, at: node, r: r) == (isRemoval ? nil : "new")) }
        #expect(hash.areEqual && hash.replicas[1].siblings.count == (isRemoval ? 299 : 300))
    }

    @Test func alsoWhereItIsFoundBehindTheAnswer() throws {
        let hash = try LargeHash()
        hash.write(hash.renew(7), missedBy: 1)
        #expect(try hash.read(7, at: hash.owners[1], r: .one) == "old")
        #expect(hash.areEqual && hash.replicas[1].siblings.count == 300)
    }

    @Test(arguments: 1 ... 5) func whoLacksTheKeyGetsAllOfIt(node: Int) throws {
        let hash = try LargeHash(lackingAt: 1)
        #expect(try hash.read(7, at: node, r: .all) == "old")
        #expect(hash.areEqual && hash.replicas[1].siblings.count == 300)
    }

    @Test func rotIsFound() throws {
        let hash = try LargeHash()
        #expect(try hash.read(7, at: hash.strangers[0], r: .all) == "old")
        let rotten = hash.cluster[hash.owners[1]]
        rotten.engine.corrupt.insert(key("k", type: "redis").bytes)
        for _ in hash.owners { #expect(try hash.read(7, at: hash.strangers[0]) == "old") }
        #expect(rotten.notes.contains { if case .recordCorrupt = $0 { true } else { false } })
        #expect(hash.areEqual)
    }

    /// What is read before a write is stored.
    @Test func anOwnerThatIsBehindTakesInTheWhole() throws {
        let hash = try LargeHash()
        hash.write(hash.renew(9), missedBy: 1)
        let removal = RedisOperation.take(ElementList(hash.name(7)), from: .hash)
        var request = ClientRequest(
            key: key("k", type: "redis"),
            operation: .update(removal.canonicalBytes(), context: hash.replicas[0].context, id: nil))
        request.options.projection = Projection(onto: [hash.name(7)])
        #expect(hash.cluster.call(hash.owners[1], request).isStored)
        #expect(try hash.replicas[1].siblings.count == 299 && hash.text(9, in: hash.replicas[1]) == "new")
    }

    @Test func aProjectionThatWasNotAskedForCountsForNothing() throws {
        let hash = try LargeHash()
        let (cluster, node) = (hash.cluster, hash.strangers[0])
        var asked: (fetch: Fetch, from: MemberNumber, to: MemberNumber)?
        cluster.onSend = { message, from, to in
            guard asked == nil, case .fetch(let fetch) = message else { return true }
            asked = (fetch, from, to)
            return false
        }
        let token = cluster.ask(node, get("k", type: "redis"))
        cluster.settle()
        var (fetch, from, to) = try #require(asked)
        fetch.abridgement = Projection(onto: []).map { .projection($0) }
        cluster.feed(.peer(.fetch(fetch), from: from), to: to)
        cluster.settle()
        #expect(cluster.reply(token)?.object?.siblings.count == 300)
        #expect(cluster.reply(token)?.receipt.responders.first { $0.member == to }?.answer == .failed)
    }
}

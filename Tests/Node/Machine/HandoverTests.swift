// A slot that is handed over while its keys are read and written (Rules, section 7).

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@Suite struct HandoverTests {
    @Test func aSlotChangesItsOwnerAndNobodyNotices() throws {
        let handover = try Handover { $0.scanBatchBytes = 100 }
        let cluster = handover.cluster
        for i in 0 ..< 60 { #expect(cluster.call(1 + i % 4, put("k\(i)", "v\(i)")).isStored) }
        #expect(handover.write(1, "v", w: 2).isStored)
        try handover.begin()
        for i in 0 ..< 60 { #expect(cluster.call(1 + i % 4, get("k\(i)")).values == ["v\(i)"]) }
        #expect(handover.write(2, "w", w: 3).isStored)
        cluster.pass(.seconds(3))
        for number in 1 ... 4 {
            #expect(handover.status(number).mayBeFinalised, "n\(number): \(handover.status(number))")
        }
        #expect(cluster.held(handover.successor, "k")?.values == ["v", "w"])
        handover.finalise(at: handover.third)
        cluster.pass(.seconds(3))
        #expect(handover.read(1, r: 3).values == ["v", "w"])
        for i in 0 ..< 60 { #expect(cluster.call(1 + i % 4, get("k\(i)") { $0.r = .all }).values == ["v\(i)"]) }
        #expect(cluster.held(handover.owner, "k") == nil, "the former owner has removed what it had")
        #expect(handover.status(handover.owner).leftovers == 0)
        for number in 1 ... 4 { cluster[number].machine.checkInvariants() }
    }

    /// Rot had taken the base of a large object where the slot was once, and its patches were left: they go with the rest.
    @Test func whatOutlivedItsObjectDoesNotHoldUpTheSlotsReturn() throws {
        let handover = try Handover()
        #expect(handover.write(1, "v", w: 3).isStored)
        let patches = Group(partition: handover.partition, n: 3 | 0x80)
        var orphan = key("k").bytes
        orphan.writeInteger(UInt32(1))
        let engine = handover.cluster[handover.successor].engine
        try engine.apply(Batch([Change(group: patches, key: orphan, action: .put(ByteBuffer(string: "a patch")))]))
        try handover.begin()
        handover.cluster.pass(.seconds(3))
        #expect(handover.status(1).mayBeFinalised, "\(handover.status(handover.successor))")
        #expect(handover.cluster.held(handover.successor, "k")?.values == ["v"])
        #expect(engine.count(in: patches) == 0)
    }

    /// It had the first slot once, and has the third. Rot took the removal of a key with one owner.
    @Test func whatComesBackBesideAnOwnSlotGoesAgain() throws {
        let handover = try Handover()
        let (cluster, third) = (handover.cluster, handover.third)
        #expect(handover.write(1, "v", w: 3).isStored)
        try handover.begin()
        let foreign = Group(partition: handover.partition, n: 1)
        cluster.kill(third)
        try cluster[third].engine.apply(
            Batch([Change(group: foreign, key: key("k").bytes, action: .put(ByteBuffer(string: "old")))]))
        cluster.restart(third)
        cluster.pass(.seconds(3))
        #expect(cluster[third].engine.count(in: foreign) == 0)
        #expect(cluster[third].machine.counters.leftoversRemoved == 1)
        #expect(cluster.held(third, "k")?.values == ["v"])
    }

    /// INV 18: any single node dies during a rebalance, and writes still succeed at W = 2 of N = 3.
    @Test(arguments: 0 ..< 4) func writesSucceedWhicheverNodeDies(_ place: Int) throws {
        let handover = try Handover()
        let members = [handover.owner, handover.second, handover.third, handover.successor]
        try handover.begin()
        handover.cluster.kill(members[place])
        let reply = handover.write(members[(place + 1) % 4], "v", w: 2)
        #expect(reply.isStored, "\(reply.result)")
        #expect(handover.read(members[(place + 2) % 4], r: 2).values == ["v"])
    }

    @Test func whatIsUnderWayWhenTheLayoutChangesEndsWell() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        #expect(handover.write(1, "v", w: 3).isStored)
        for round in 0 ..< 2 {
            var tokens: [UInt64] = []
            for i in 0 ..< 40 {
                tokens.append(cluster.ask(1 + i % 4, i % 2 == 0 ? get("k") : put("u\(round)-\(i)", "w")))
                for _ in 0 ..< i % 7 { cluster.step() }
                if i == 20, round == 0 { try handover.begin() }
                if i == 20, round == 1 { handover.finalise(at: handover.second) }
            }
            cluster.pass(.seconds(3))
            for token in tokens {
                let reply = try #require(cluster.reply(token))
                #expect(reply.failure == nil, "\(reply.result)")
            }
        }
        for i in stride(from: 1, to: 40, by: 2) {
            for round in 0 ..< 2 { #expect(cluster.call(1, get("u\(round)-\(i)") { $0.r = .all }).values == ["w"]) }
        }
    }

    @Test func eitherSideMayCrashAndTheScanGoesOnWhereItWas() throws {
        let handover = try Handover { $0.scanBatchBytes = 1 }
        let cluster = handover.cluster
        let names = handover.names(among: 400)
        for name in names { #expect(cluster.call(handover.owner, put(name, "v") { $0.w = .all }).isStored) }
        try #require(names.count > 10)
        var batches = 0
        cluster.onSend = { message, _, _ in
            if case .scanReply = message { batches += 1 }
            return batches < 5
        }
        try handover.begin()
        cluster.onSend = nil
        cluster.restart(handover.successor)
        cluster.restart(handover.owner)
        var scans: [Scan] = []
        cluster.onSend = { message, _, _ in
            if case .scan(let scan) = message, scan.attempt != 0 { scans.append(scan) }
            return true
        }
        cluster.pass(.seconds(10))
        #expect(scans.first.map { $0.start.readableBytes > 0 } == true, "it begins at the beginning")
        #expect(scans.count < names.count + 3)
        handover.finalise(at: handover.successor)
        cluster.pass(.seconds(3))
        for name in names { #expect(cluster.held(handover.successor, name)?.values == ["v"]) }
    }

    /// The successor has copied a value and misses its delete for a minute. With a lost owner, the other source is scanned after
    /// that. If the tombstone were gone by then, nothing would ever tell the successor of the delete.
    @Test(arguments: [false, true]) func aTombstoneStaysWhileASuccessorHoldsItsValue(isOwnerLost: Bool) throws {
        let handover = try Handover { $0.roundInterval = .zero }
        let (cluster, second, third, successor) = (
            handover.cluster, handover.second, handover.third, handover.successor
        )
        let elsewhere = try #require(
            (0 ..< 200).map { "o\($0)" }.first { !cluster.owners($0).contains(handover.owner) })
        #expect(handover.write(second, "v", w: 3).isStored)
        #expect(handover.write(second, "v", w: 3, elsewhere).isStored)
        cluster.swallow { message, from, _ in message.isScanReply && from == third }
        if isOwnerLost { try handover.beginWithoutOwner() } else { try handover.begin() }
        cluster.pass(.seconds(3))
        try #require(cluster.held(successor, "k")?.values == ["v"])

        let group = cluster.layout.group(for: key("k"), n: 3)
        func swallowRepairs(andScansOf source: Int?) {
            cluster.swallow { message, from, to in
                if case .store(let store) = message { return store.group == group && to == successor }
                return message.isOfAntiEntropy || message.isScanReply && from == source
            }
        }
        swallowRepairs(andScansOf: third)
        #expect(cluster.call(second, delete("k") { ($0.w, $0.sloppy) = (.count(2), false) }).isStored)
        #expect(cluster.call(second, delete(elsewhere)).isStored)
        cluster.pass(.seconds(60))
        #expect(cluster.copies(elsewhere) == (isOwnerLost ? 3 : 0), "rounds pass unless a lost member has slots")
        try #require(cluster.held(successor, "k")?.values == ["v"])
        for owner in [second, third] { #expect(cluster.held(owner, "k")?.isTombstone == true) }

        swallowRepairs(andScansOf: nil)
        cluster.pass(.seconds(30))
        handover.finalise(at: second)
        cluster.pass(.seconds(30))
        cluster.onSend = nil
        cluster.pass(.seconds(60))
        #expect(handover.read(successor, r: 1).values == [])
        #expect(cluster.copies("k") == (isOwnerLost ? 3 : 0))
    }

    @Test func anAbortLeavesEverythingAsItWas() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        #expect(handover.write(1, "v", w: 3).isStored)
        try handover.begin()
        cluster.pass(.seconds(2))
        #expect(cluster.held(handover.successor, "k") != nil)
        cluster.decide(cluster.layout.aborting(), at: handover.third)
        cluster.pass(.seconds(3))
        #expect(cluster.held(handover.successor, "k") == nil)
        #expect(handover.read(handover.successor, r: 3).values == ["v"])
        // And once more, to the end: what the first try has left does not count.
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.owner)
        cluster.pass(.seconds(3))
        #expect(handover.read(handover.owner, r: 3).values == ["v"])
    }

    /// Rule 7: whoever gets a partition back begins with nothing, and under a new identity.
    @Test(arguments: [OrderedMode.off, .all])
    func aPartitionThatComesBackIsNotMixedWithWhatWasThere(ordered: OrderedMode) throws {
        let handover = try Handover()
        let cluster = handover.cluster
        let old =
            ordered == .off
            ? handover.write(handover.owner, "old", w: 3)
            : cluster.call(handover.owner, put("k", "old") { $0.ordered = ordered })
        #expect(old.isStored)
        try #require(old.receipt.written?.replica.member == MemberNumber(UInt32(handover.owner)))
        cluster.settle()
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.owner)
        cluster.pass(.seconds(3))
        let read = handover.read(handover.second, r: 3)
        #expect(cluster.call(handover.second, put("k", "new", context: read.context) { $0.w = .all }).isStored)
        let back = SlotMove(partition: handover.partition, slot: 0, to: MemberNumber(UInt32(handover.owner)))
        cluster.decide(try cluster.layout.beginning([back], members: cluster.layout.members), at: handover.third)
        cluster.pass(.seconds(3))
        let identity = cluster.status(handover.owner).identity
        handover.finalise(at: handover.third)
        cluster.pass(.seconds(3))
        #expect(cluster.held(handover.owner, "k")?.values == ["new"])
        #expect(cluster.status(handover.owner).identity != identity)
        cluster.restart(handover.owner)
        cluster.pass(.seconds(3))
        #expect(handover.read(handover.owner, r: 1).values == ["new"])
    }

    @Test func aRecordThatTheSourceCannotGetBackIsNamedAsTheReason() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        #expect(handover.write(handover.owner, "v", w: 3).isStored)
        for node in [handover.owner, handover.second] { cluster[node].engine.corrupt = [key("k").bytes] }
        try handover.begin()
        cluster.pass(.seconds(5))
        #expect(
            handover.status(handover.successor).takeovers.map(\.waitsFor) == ["n\(handover.owner) answered corrupt"])
        cluster.restart(handover.second, wiped: true)
        cluster.pass(.seconds(10))
        #expect(handover.status(handover.successor).mayBeFinalised)
        #expect(cluster.held(handover.successor, "k")?.values == ["v"])
    }
}

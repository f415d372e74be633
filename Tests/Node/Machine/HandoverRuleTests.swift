// The rules of handing a slot over (Rules, section 7), each played with it and without it: what goes wrong without a rule is
// what it is for. And the directed schedules that random search tends to miss (7 to 14).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct HandoverRuleTests {
    /// INV 18: the owner has a write, its successor has not.
    @Test(arguments: [true, false]) func aSlotAcknowledgesWithItsOwnerAndItsSuccessor(needsSuccessor: Bool) throws {
        let handover = try Handover()
        let (cluster, successor, third) = (handover.cluster, handover.successor, handover.third)
        try handover.begin()
        cluster.pass(.seconds(3))
        var invented: [Message] = []
        cluster.swallow { message, _, to in
            if !needsSuccessor, to == successor, case .store(let store) = message {
                let reply = StoreReply(exchange: store.exchange, epoch: store.epoch, status: .stored(durable: true))
                invented.append(.storeReply(reply))
            }
            return (message.isStore && (to == successor || to == third)) || message.isOfAntiEntropy
        }
        let token = cluster.ask(
            handover.owner, put("k", "v") { ($0.w, $0.sloppy, $0.timeout) = (.count(2), false, .seconds(1)) })
        cluster.settle()
        for reply in invented { cluster.deliver(reply, from: successor, to: handover.owner) }
        cluster.pass(.seconds(1))
        let write = try #require(cluster.reply(token))
        handover.finalise(at: handover.second)
        cluster.kill(handover.second)
        let read = handover.read(third, r: 2)
        if needsSuccessor {
            #expect(!write.isStored)
        } else {
            #expect(write.isStored && read.values == [], "an acknowledged write is missed by a quorum")
        }
    }

    /// Rule 3: a successor that has nothing yet is no replica.
    @Test(arguments: [nil, OmittedRule.readsFromOwners]) func readsAskOwnersOnly(without omitted: OmittedRule?) throws {
        let handover = try Handover(without: omitted)
        let (cluster, second) = (handover.cluster, handover.second)
        cluster.swallow { message, _, to in (message.isStore && to == second) || message.isOfAntiEntropy }
        #expect(handover.write(handover.owner, "v", w: 2).isStored)
        cluster.swallow { message, _, _ in message.isScanReply || message.isOfAntiEntropy }
        try handover.begin()
        cluster.kill(handover.third)
        let read = handover.read(second, r: 2)
        #expect(read.values == (omitted == nil ? ["v"] : []), "\(read.result)")
    }

    /// Schedule 7, rule 5: a coordinator has the old layout still.
    @Test(arguments: [nil, OmittedRule.fences]) func aNewOwnerWaitsUntilTheFormerOneKnows(
        without omitted: OmittedRule?
    ) throws {
        let handover = try Handover(without: omitted)
        let cluster = handover.cluster
        try handover.begin()
        cluster.pass(.seconds(3))
        cluster.part(handover.owner, handover.third)
        handover.finalise(at: handover.successor)
        let write = handover.write(handover.successor, "v", w: 2)
        let read = handover.read(handover.third, r: 2)
        #expect(read.values == [])
        #expect(write.isStored == (omitted != nil), "an acknowledged write is missed by a quorum of the old layout")
        cluster.onSend = nil
        cluster.pass(.seconds(3))
        #expect(handover.write(handover.successor, "w", w: 3).isStored)
        #expect(handover.status(handover.successor).mayBeFollowed)
    }

    /// The former owner's word for the fence is lost with its store. Of those who refill it nobody knows that the version is decided.
    @Test func aFormerOwnerThatIsRefilledDoesNotServeUnderTheOlderLayout() throws {
        let handover = try Handover(nodes: 12)  // So many that it needs nothing of its successor.
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        try handover.begin()
        cluster.pass(.seconds(3))
        let next = cluster.layout.finalising()
        cluster.decidesByHand = false
        cluster.swallow { message, from, to in
            (message.kind == .prepare && from != successor) || (message.kind == .layoutReply && to != owner)
        }
        cluster.feed(.propose(ReplyToken(rawValue: 900), next), to: MemberNumber(UInt32(successor)))
        cluster.pass(.seconds(2))
        try #require(
            (1 ... 12).filter { cluster[$0].machine.layout.epoch == next.epoch } == [owner, successor].sorted())
        // The voters would see to the end of it themselves.
        func partWhileVotersAreSlow(_ side: Int...) {
            cluster.swallow { message, from, to in message.kind == .prepare || side.contains(from) != side.contains(to)
            }
        }
        partWhileVotersAreSlow(successor)
        cluster.restart(owner, wiped: true)
        cluster.pass(.seconds(3))
        let waiting = cluster[owner].machine.status(at: cluster.now.monotonic).waiting
        #expect(waiting.contains { $0.why.hasPrefix("a newer layout may be decided") }, "\(waiting)")
        partWhileVotersAreSlow(handover.second, successor)
        cluster.pass(.seconds(3))
        #expect(handover.write(successor, "v", w: 2).isStored)
        #expect(handover.read(handover.third, r: 2).result.failure != nil, "a quorum misses an acknowledged write")
        cluster.part(successor)
        cluster.pass(.seconds(20))
        #expect(cluster[owner].machine.layout.epoch == next.epoch && cluster[owner].machine.service == .serving)
        cluster.onSend = nil
        cluster.pass(.seconds(10))
        for number in 1 ... 12 { #expect(handover.read(number, r: 2).values == ["v"]) }
    }

    /// The former owner may stay away for days, and each write would leave one.
    @Test func acknowledgementsDoNotPileUpBehindAFence() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        try handover.begin()
        cluster.pass(.seconds(3))
        cluster.kill(handover.owner)
        handover.finalise(at: handover.successor)
        for value in ["u", "v", "w"] {
            #expect(handover.write(handover.second, value, w: 2).isStored)
            cluster.pass(cluster.limits.defaultTimeout * 2)
        }
        var released = 0
        cluster.swallow { message, from, _ in
            if case .storeReply(let reply) = message, from == handover.successor { released += 1 + reply.others.count }
            return false
        }
        cluster.restart(handover.owner)
        cluster.pass(.seconds(10))
        #expect(released == 1, "only the last acknowledgement is still held when the fence falls")
    }

    /// Rule 2: an event comes to the source when the scan has passed its key, and never to the successor.
    @Test(arguments: [nil, OmittedRule.startClock]) func aScanIsWorthWhatItsSourceHadWhenItBegan(
        without omitted: OmittedRule?
    ) throws {
        let handover = try Handover(without: omitted) { $0.scanBatchBytes = 1 }
        let (cluster, successor) = (handover.cluster, handover.successor)
        let names = handover.names(among: 200)
            .sorted()
        for name in names { #expect(handover.write(handover.owner, "v", w: 3, name).isStored) }
        var batches = 0
        cluster.onSend = { message, _, _ in
            if case .scanReply = message { batches += 1 }
            return batches <= 3
        }
        try handover.begin()
        cluster.swallow { message, _, to in message.isScanReply || (message.isStore && to == successor) }
        #expect(handover.write(handover.owner, "late", w: 2, names[0]).isStored)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        handover.finalise(at: handover.second)
        cluster.pass(.seconds(30))
        let held = cluster.held(successor, names[0])?.values
        #expect(held == (omitted == nil ? ["late", "v"] : ["v"]), "the successor vouches for what it never gets")
    }

    /// Rule 3: the successor says that it has everything, and loses its power.
    @Test(arguments: [nil, OmittedRule.durableFlag]) func aSlotIsTakenOverWhenThatIsDurable(
        without omitted: OmittedRule?
    ) throws {
        let handover = try Handover(without: omitted)
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        #expect(handover.write(owner, "v", w: 1).isStored)
        cluster.swallow { message, _, _ in message.isOfAntiEntropy || message.isScanReply }
        try handover.begin()
        let backup = cluster[successor].engine.backup()
        cluster[successor].diskHangs = true
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.pass(.seconds(10))
        #expect(handover.status(owner).mayBeFinalised == (omitted != nil))
        guard omitted != nil else { return }
        handover.finalise(at: owner)
        cluster.pass(.seconds(3))
        cluster.restart(successor, from: backup)
        cluster.pass(.seconds(3))
        let copies = (1 ... 4).filter { cluster.held($0, "k") != nil }
        #expect(copies == [], "the only copies of an acknowledged write are gone")
    }

    /// Rule 3: a successor that has missed a version cannot tell whether the move went on, and begins anew.
    @Test func whatASuccessorSaidCountsInThatVersionAlone() throws {
        let handover = try Handover.completeWithTheOnlyCopy()
        let (cluster, successor) = (handover.cluster, handover.successor)
        cluster.kill(successor)
        for _ in 0 ..< 2 {
            cluster.decide(cluster.layout.goingOn(), at: handover.second)
            cluster.pass(.seconds(3))
        }
        cluster.swallow { message, _, _ in message.isOfAntiEntropy || message.isScan }
        cluster.restart(successor)
        cluster.pass(.seconds(10))
        #expect(cluster.held(successor, "k") == nil)
        handover.expectThatItWaitsAndEndsWell()
    }

    /// Rule 3: the successor learns a version in which the move goes on, and loses its power before it has recorded that.
    @Test func aSuccessorSaysItAgainWhenThatIsDurable() throws {
        let handover = try Handover.completeWithTheOnlyCopy()
        let (cluster, successor) = (handover.cluster, handover.successor)
        cluster.decide(cluster.layout.goingOn(), at: successor)
        let life = cluster[successor]
        let backup = life.engine.backup()
        cluster.swallow { message, from, _ in
            if from == successor, case .transitionReport = message { life.diskHangs = true }
            return message.isOfAntiEntropy || message.isScan
        }
        cluster.pass(.seconds(10))
        cluster.restart(successor, from: backup)
        cluster.pass(.seconds(10))
        #expect(handover.readyToFinalise == [])
        #expect(cluster.held(successor, "k") != nil, "it cannot tell that it has said nothing")
        cluster.decide(cluster.layout.goingOn(), at: handover.second)
        cluster.pass(.seconds(10))
        #expect(cluster.held(successor, "k") == nil)
        handover.expectThatItWaitsAndEndsWell()
    }

    /// Rule 3: the successor finds a record rotten, and the next version is decided before anybody has heard of that.
    @Test(arguments: [false, true]) func aSuccessorKeepsWhatItHasToldOfWhileThatMayCount(restarts: Bool) throws {
        let handover = try Handover.completeWithTheOnlyCopy()
        let (cluster, successor) = (handover.cluster, handover.successor)
        cluster.swallow { message, from, _ in message.isOfAntiEntropy || from == successor }
        try handover.rotAtTheSuccessor()
        cluster.pass(.seconds(1))
        if restarts { cluster.restart(successor) }
        cluster.pass(.seconds(1))
        cluster.swallow { message, from, _ in message.isOfAntiEntropy || (from == successor && message.isScan) }
        handover.finalise(at: handover.second)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(cluster.held(handover.owner, "k") == nil)
        #expect(handover.read(handover.second, r: 3).values == ["v"])
    }

    /// Where it was heard, the successor has a version decided in which the move goes on, and begins anew in that.
    @Test func aSuccessorThatHasLostSomethingBeginsAnewInAnotherVersion() throws {
        let handover = try Handover.completeWithTheOnlyCopy()
        let (cluster, successor) = (handover.cluster, handover.successor)
        let epoch = cluster.layout.epoch.rawValue
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        let rotten = try handover.rotAtTheSuccessor()
        cluster.pass(.seconds(10))
        #expect(handover.readyToFinalise == [])
        #expect(handover.status(successor).takeovers.map(\.waitsFor) == ["it has to begin anew, under the next layout"])
        cluster.decidesByHand = false
        cluster.pass(.seconds(30))
        let layout = cluster[successor].machine.layout
        #expect(layout.epoch.rawValue == epoch + 2 && layout.moves.isEmpty)
        #expect(cluster.held(successor, "k")?.values == ["v"])
        #expect(cluster.held(successor, rotten)?.values == ["v", "w"])
    }

    /// Rule 7: rot takes the new owner's newest layouts, and it starts under one in which the slot is another's.
    @Test(arguments: [1, 2]) func aStoreThatHasLostItsLayoutRemovesNothingByAnOlderOne(versionsLost: Int) throws {
        let handover = try Handover()
        let (cluster, successor) = (handover.cluster, handover.successor)
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        cluster.decide(cluster.layout.goingOn(), at: handover.second)
        cluster.pass(.seconds(1))
        #expect(handover.write(handover.owner, "v", w: 1).isStored)
        var layouts = [cluster.layout]
        try handover.begin()
        layouts.insert(cluster.layout, at: 0)
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.second)
        cluster.pass(.seconds(3))
        #expect((1 ... 4).filter { cluster.held($0, "k") != nil } == [successor])

        try handover.setBackAtTheSuccessor(MetadataName.layout, to: layouts[versionsLost - 1].encoded())
        cluster.swallow { _, from, to in from == successor || to == successor }
        cluster.restart(successor)
        cluster.pass(.seconds(3))
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(cluster.status(successor).service == .serving)
        #expect(handover.read(handover.second, r: 3).values == ["v"])
    }

    /// The same where the majority that answers is behind: only owner and successor knew of the move, and it is complete.
    @Test(arguments: [false, true]) func aMajorityThatIsBehindMakesItRemoveNothing(hearsOwner: Bool) throws {
        let handover = try Handover()
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        cluster.decide(cluster.layout.goingOn(), at: handover.second)
        cluster.pass(.seconds(1))
        #expect(handover.write(owner, "v", w: 1).isStored)
        let older = cluster.layout.encoded()
        let apart = [owner, successor]
        cluster.swallow { message, from, to in message.isOfAntiEntropy || apart.contains(from) != apart.contains(to) }
        try handover.decide(at: owner)
        cluster.pass(.seconds(3))
        try #require(handover.status(owner).mayBeFinalised)

        try handover.setBackAtTheSuccessor(MetadataName.layout, to: older)
        cluster.swallow { _, from, to in from == owner || to == owner }
        cluster.restart(successor)
        cluster.pass(.seconds(3))
        if hearsOwner {
            cluster.swallow { message, _, _ in message.isOfAntiEntropy || message.isScan }
            cluster.pass(.seconds(3))
        }
        #expect((cluster[successor].machine.layout == cluster.layout) == hearsOwner)
        handover.finalise(at: owner)
        cluster.pass(.seconds(3))
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(handover.read(handover.second, r: 3).values == ["v"])
    }

    /// The loss may lie lives back: the node cannot tell whether it has heard that owner since.
    @Test(arguments: [false, true]) func onlyWhoHasLostRecordsWaitsForAnOwnerThatIsAway(hasLost: Bool) throws {
        let handover = try Handover()
        let (cluster, owner) = (handover.cluster, handover.owner)
        #expect(handover.write(owner, "v", w: 3).isStored)
        cluster[owner].engine.isDoubtful = hasLost
        cluster.restart(owner)
        cluster.pass(.seconds(10))
        cluster[owner].engine.isDoubtful = false
        cluster.kill(handover.third)
        cluster.restart(owner)
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.second)
        cluster.pass(.seconds(3))
        #expect(handover.status(owner).leftovers == (hasLost ? 1 : 0))
        let waiting = cluster.status(owner).waiting.filter { $0.what.hasPrefix("removing") }
        #expect(waiting.map(\.member) == (hasLost ? [MemberNumber(UInt32(handover.third))] : []))
        cluster.restart(handover.third)
        cluster.pass(.seconds(3))
        #expect(handover.status(owner).leftovers == 0)
    }

    /// Rule 3: rot takes the successor's record that it had everything, and the others go by what it had told.
    @Test(arguments: [false, true]) func aSuccessorThatHasLostRecordsCannotTellWhatItHasTold(hasEarlierRecord: Bool)
        throws
    {
        let handover = try Handover.completeWithTheOnlyCopy()
        let (cluster, successor) = (handover.cluster, handover.successor)
        let record = try #require(cluster[successor].engine.metadata(MetadataName.takeover(handover.partition)))
        var earlier = try #require(Takeover(decoding: record, of: handover.partition))
        earlier.isAdopted = false
        let left = hasEarlierRecord ? earlier.encoded(at: cluster.layout.epoch) : ByteBuffer()
        try handover.setBackAtTheSuccessor(MetadataName.takeover(handover.partition), to: left)
        cluster.swallow { message, _, _ in message.isOfAntiEntropy || message.isScan }
        cluster.restart(successor)
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.second)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(handover.read(handover.second, r: 3).values == ["v"])
    }

    @Test func aVersionInWhichTheMoveGoesOnCostsNoScan() throws {
        let handover = try Handover.completeWithTheOnlyCopy()
        let cluster = handover.cluster
        cluster.swallow { message, _, _ in message.isOfAntiEntropy || message.isScan }
        cluster.decide(cluster.layout.goingOn(), at: handover.second)
        cluster.pass(.seconds(3))
        handover.finalise(at: handover.second)
        #expect(cluster.held(handover.successor, "k")?.values == ["v"])
    }

    /// Rule 8: of a write that the lost owner acknowledged with one other, only that one knows.
    @Test(arguments: [true, false]) func aLostOwnersSlotIsRebuiltFromAllOthers(readsBoth: Bool) throws {
        let handover = try Handover()
        let (cluster, second, third) = (handover.cluster, handover.second, handover.third)
        cluster.swallow { message, _, to in (message.isStore && to == second) || message.isOfAntiEntropy }
        #expect(handover.write(handover.owner, "v", w: 2).isStored)
        cluster.rewrite = { message, from, _ in
            guard !readsBoth, from == third, case .scanReply(var reply) = message else { return }
            reply.status = .batch([], next: nil, clock: PartitionClock())
            message = .scanReply(reply)
        }
        try handover.beginWithoutOwner()
        cluster.pass(.seconds(3))
        handover.finalise(at: third)
        cluster.pass(.seconds(3))
        cluster.kill(third)
        let read = handover.read(second, r: 2)
        #expect(read.values == (readsBoth ? ["v"] : []), "\(read.result)")
        #expect(handover.write(second, "w", w: 2).isStored)
    }

    /// Rule 7: until the version that drops it, an owner is one.
    @Test(arguments: [true, false]) func anOwnerKeepsWhatItHasUntilItIsDropped(keeps: Bool) throws {
        let handover = try Handover()
        let (cluster, second) = (handover.cluster, handover.second)
        cluster.swallow { message, _, to in (message.isStore && to == second) || message.isOfAntiEntropy }
        #expect(handover.write(handover.owner, "v", w: 2).isStored)
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        try handover.begin()
        cluster.pass(.seconds(3))
        try #require(handover.status(handover.owner).mayBeFinalised)
        if !keeps { cluster[handover.owner].engine.lose(cluster.layout.group(for: key("k"), n: 3), key("k").bytes) }
        cluster.kill(handover.third)
        let read = handover.read(second, r: 2)
        #expect(read.values == (keeps ? ["v"] : []), "\(read.result)")
    }

    /// Schedule 8: only the owner has a put; the successor must be able to offer it to the others.
    @Test func theIndexComesWithTheClock() throws {
        let handover = try Handover()
        let (cluster, successor) = (handover.cluster, handover.successor)
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        #expect(handover.write(handover.owner, "v", w: 1).isStored)
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: successor)
        cluster.pass(.seconds(3))
        #expect((1 ... 4).filter { cluster.held($0, "k") != nil } == [successor])
        cluster.onSend = nil
        cluster.pass(.seconds(5))
        #expect(cluster.owners("k").allSatisfy { cluster.held($0, "k")?.values == ["v"] })
    }

    /// Schedule 9: a batch of the first scan comes when the successor scans again, in another life.
    @Test func aLateBatchOfAnEarlierScanIsIgnored() throws {
        let handover = try Handover()
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        var late: Message?
        cluster.onSend = { message, from, to in
            guard message.isScanReply, Int(to.rawValue) == successor else { return true }
            late = late ?? message
            return false
        }
        try handover.begin()
        let first = try #require(late)
        cluster.restart(successor)
        cluster.settle()
        #expect(handover.write(owner, "v", w: 2).isStored)
        cluster.deliver(first, from: owner, to: successor)
        #expect(handover.status(successor).takeovers.first?.isDone == false, "an earlier life's scan counts")
        cluster.onSend = nil
        cluster.pass(.seconds(10))
        handover.finalise(at: owner)
        #expect(cluster.held(successor, "k")?.values == ["v"])
    }

    /// The former owner of a slot dies for good before it has learnt that it is one: the cluster goes on without it. (Seed 2838
    /// with members that come and go.)
    @Test func whoNeverLearnsThatItWasDroppedIsDeclaredLost() throws {
        let handover = try Handover()
        let (cluster, owner, second) = (handover.cluster, handover.owner, handover.second)
        try handover.begin()
        cluster.pass(.seconds(3))
        cluster.kill(owner)
        handover.finalise(at: second)
        cluster.pass(.seconds(3))
        let gone = MemberNumber(UInt32(owner))
        #expect(handover.status(second).unfenced == [gone])
        #expect(!handover.write(handover.successor, "v", w: 3).isStored, "the new owner waits for the former one")

        var tokens: UInt64 = 1 << 40
        func refusal(of next: Layout) -> Failure? {
            tokens += 1
            cluster.feed(.propose(ReplyToken(rawValue: tokens), next), to: MemberNumber(UInt32(second)))
            cluster.settle()
            return cluster.reply(tokens)?.failure
        }
        var members = cluster.layout.members
        #expect(refusal(of: try cluster.layout.beginning([], members: members))?.code == .notInSync)
        for place in members.indices where members[place].number == gone { members[place].standing = .lost }
        let next = try cluster.layout.beginning([], members: members)
        #expect(refusal(of: next) == nil)
        cluster.decide(next, at: second)
        cluster.pass(.seconds(3))
        #expect(handover.status(second).mayBeFollowed)
        #expect(handover.write(handover.successor, "v", w: 3).isStored)
    }

    /// Schedule 10: the source finds in mid-scan that it has lost records.
    @Test func aScanOfASourceThatWentBackIsVoid() throws {
        let handover = try Handover { $0.scanBatchBytes = 1 }
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        let names = handover.names(among: 200)
            .sorted()
        for name in names { #expect(handover.write(owner, "v", w: 3, name).isStored) }
        let group = cluster.layout.group(for: key("k"), n: 3)
        cluster[owner].engine.lose(group, key(names[0]).bytes)
        var batches = 0
        cluster.onSend = { message, _, _ in
            if case .scanReply = message { batches += 1 }
            return batches <= 3
        }
        try handover.begin()
        cluster.onSend = nil
        // A read at all owners shows the loss (section 4, rule 5).
        _ = handover.read(handover.second, r: 3, names[0])
        cluster.settle()
        #expect(cluster[owner].notes.contains(.quarantined))
        cluster.pass(.seconds(30))
        handover.finalise(at: successor)
        for name in names { #expect(cluster.held(successor, name)?.values == ["v"], "\(name)") }
    }

    /// The same, while the only batch waits for the source's disk.
    @Test func whatASourceReadsWhenItGoesBackIsVoid() throws {
        let handover = try Handover()
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        let names = handover.names(among: 200)
        for name in names { #expect(handover.write(owner, "v", w: 3, name).isStored) }
        let engine = cluster[owner].engine
        engine.lose(cluster.layout.group(for: key("k"), n: 3), key(names[0]).bytes)
        engine.readsAreSlow = true
        try handover.decide()
        while !cluster[owner].isReading { #expect(cluster.step()) }
        engine.announcements = [.lostRecords]
        cluster.settle()
        engine.readsAreSlow = false
        #expect(cluster[owner].notes.contains(.quarantined))
        cluster.pass(.seconds(60))
        handover.finalise(at: successor)
        for name in names { #expect(cluster.held(successor, name)?.values == ["v"], "\(name)") }
    }

    /// Schedule 11: a former owner that has not learnt that it is one repairs with what everybody has deleted.
    @Test func whatComesFromAnOlderEpochIsRefused() throws {
        let handover = try Handover()
        let (cluster, owner, second) = (handover.cluster, handover.owner, handover.second)
        #expect(handover.write(owner, "old", w: 3).isStored)
        let old = try #require(cluster.held(owner, "k"))
        let repair = cluster.repair("k", old, round: 1)
        try handover.begin()
        cluster.pass(.seconds(3))
        handover.finalise(at: second)
        cluster.pass(.seconds(3))
        _ = cluster.call(second, delete("k") { $0.w = .all })
        cluster.pass(.seconds(120))
        #expect(cluster.copies("k") == 0, "the marker is there still")
        let stale = cluster[second].machine.counters.staleEpochs
        cluster.deliver(repair, from: owner, to: second)
        #expect(cluster[second].machine.counters.staleEpochs == stale + 1)
        #expect(cluster.copies("k") == 0)
    }

    /// Schedule 12, INV 23: the owner takes a hint when the scan has passed its key, and its successor does not.
    @Test func aHintIsForTheSuccessorToo() throws {
        let handover = try Handover()
        let (cluster, owner, successor) = (handover.cluster, handover.owner, handover.successor)
        // (The successor is the only fallback of the key; so it is to take over another slot's key later.)
        cluster.kill(owner)
        let write = cluster.call(handover.second, put("k", "v") { $0.w = .all })
        #expect(write.isStored, "\(write.result)")
        #expect(cluster[successor].machine.hintsWaiting == 1)
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        cluster.restart(owner)
        try handover.begin()
        cluster.pass(.seconds(3))
        #expect(cluster[successor].machine.hintsWaiting == 1)
        handover.finalise(at: owner)
        cluster.pass(.seconds(3))
        #expect(cluster.status(successor).hints.map(\.waitsFor) == ["they go to those who have its slots now"])
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.pass(.seconds(60))
        #expect(cluster[successor].machine.hintsWaiting == 0)
        #expect(cluster.held(successor, "k")?.values == ["v"], "the hint has not reached the slot's present owner")
    }
}

// Too many voters lose their votes at once: they regain them in a new era, by themselves or by one command.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@testable import CoterieNodeMachine

extension TestCluster {
    var layouts: [Layout] { (1 ... numbers.count).filter { self[$0].isUp }.map { self[$0].machine.layout } }

    /// Lets time pass until the condition holds; false where it does not within so many seconds.
    func passUntil(within seconds: Int = 60, _ condition: () -> Bool) -> Bool {
        for _ in 0 ..< 4 * seconds where !condition() { pass(.milliseconds(250)) }
        return condition()
    }

    /// What an operator is told who gives a node this input; nil where it gets no answer in time.
    func operate(at number: Int, _ input: (ReplyToken) -> Input) -> ClientReply? {
        let token = 10_000 + UInt64(replies.count)
        feed(input(ReplyToken(rawValue: token)), to: MemberNumber(UInt32(number)))
        settle()
        _ = passUntil { reply(token) != nil }
        return reply(token)
    }

    func createType(_ name: String, at number: Int) throws -> ClientReply? {
        let layout = self[number].machine.layout
        let next = try layout.changing(bucketTypes: layout.bucketTypes + [BucketType(name: name, n: 1, kind: .set)])
        return operate(at: number) { .propose($0, next) }
    }

    func wipe(_ numbers: Int...) {
        for number in numbers { kill(number) }
        for number in numbers { restart(number, wiped: true) }
    }
}

@Suite struct LostVotesTests {
    private func haveVotes(_ cluster: TestCluster) -> Bool {
        cluster.nodes.values.allSatisfy { !$0.isUp || $0.machine.hasItsVotes }
    }

    private func cause(at number: Int, _ cluster: TestCluster) -> String {
        cluster.status(number).waiting.first { $0.what.hasPrefix("vote on layout") }?.why ?? ""
    }

    /// Five nodes come back from copies of their directories, of which that of n5 is the newest by far.
    private func restoredFromCopies(without omitted: OmittedRule?) throws -> TestCluster {
        let cluster = try TestCluster(nodes: 5, settings: .fastRounds(without: omitted))
        for name in ["kept", "deleted"] { #expect(cluster.call(1, put(name, "v") { $0.w = .all }).isStored) }
        cluster.pass(.seconds(2))
        var copies = (1 ... 4).map { cluster[$0].engine.backup() }
        _ = cluster.call(1, delete("deleted"))
        try #require(cluster.passUntil { cluster.copies("deleted") == 0 })
        copies.append(cluster[5].engine.backup())
        for number in 1 ... 5 { cluster.kill(number) }
        for number in 1 ... 5 { cluster.restart(number, from: copies[number - 1]) }
        try #require(cluster.passUntil { (1 ... 4).allSatisfy { !cluster[$0].machine.hasItsVotes } })
        return cluster
    }

    @Test(arguments: [false, true]) func votesReturnAfterARestoreFromCopiesOfDifferentAges(isBroken: Bool) throws {
        let cluster = try restoredFromCopies(without: isBroken ? .regainingVotes : nil)
        #expect(cluster.passUntil(within: 15) { haveVotes(cluster) } != isBroken)
        let reply = try #require(try cluster.createType("wishes", at: 5))
        #expect(reply.isStored != isBroken)
        if let failure = reply.failure {
            #expect(failure.message.contains("restored store: n1, n2, n3, n4") && !failure.message.contains("silent"))
        }
        #expect(cluster.passUntil { cluster.nodes.values.allSatisfy(\.machine.isServing) })
        #expect(cluster.call(2, get("kept") { $0.r = .all }).values == ["v"])
    }

    /// The lost stores may have decided version 2, and a client or a joiner may hold it. So may they have an earlier recovery's.
    @Test func aNumberThatLostStoresMayHaveGivenIsNeverGivenAgain() throws {
        let cluster = try TestCluster()
        let copy = cluster[1].engine.backup()
        var seen: [Epoch: Layout] = [:]
        for name in ["a", "b", "c"] {
            #expect(try cluster.createType(name, at: 1)?.isStored == true)
            for layout in cluster.layouts {
                #expect(seen.updateValue(layout, forKey: layout.epoch) ?? layout == layout)
            }
            for number in 1 ... 3 { cluster.kill(number) }
            cluster.restart(1, from: copy.backup())
            cluster.wipe(2, 3)
            #expect(cluster.passUntil { haveVotes(cluster) })
        }
        #expect(seen.count == 3)
    }

    @Test(arguments: 0 ..< 5 as Range<UInt64>) func regainedVotesOutliveARestartAndDecideAlone(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed)
        cluster.wipe(1, 2)
        #expect(cluster.passUntil { haveVotes(cluster) })
        #expect(Set(cluster.layouts.map(\.epoch)).count == 1 && cluster.layouts[0].isForced)
        for number in 1 ... 3 { cluster.kill(number) }
        for number in [1, 3] { cluster.restart(number) }
        cluster.settle()
        #expect(try cluster.createType("a", at: 3)?.isStored == true)
    }

    @Test func aTransitionGoesOnInTheNewEra() throws {
        let cluster = try TestCluster(nodes: 4)
        #expect(cluster.call(1, put("k", "v") { $0.w = .all }).isStored)
        cluster.swallow { message, _, _ in message.isScan }
        let members = try cluster.layout.members(after: [StagedChange(node: "n4", weight: 2)])
        let next = try Plan(of: cluster.layout, members: members).next
        #expect(cluster.operate(at: 1) { .propose($0, next) }?.isStored == true && !next.moves.isEmpty)
        for number in 1 ... 3 { cluster[number].engine.isDoubtful = true }
        for number in 1 ... 3 { cluster.restart(number) }
        cluster.onSend = nil
        #expect(cluster.passUntil { cluster.layouts.allSatisfy { $0.moves.isEmpty && $0.epoch.era == 1 } })
        let layout = cluster[4].machine.layout
        #expect(next.moves.allSatisfy { layout.owner(of: $0.partition, slot: $0.slot) == $0.to })
        #expect(cluster.call(2, get("k") { $0.r = .all }).values == ["v"])
    }

    /// It may be the only one that has learnt a newer layout.
    @Test(arguments: [false, true]) func anAbsentMemberIsWaitedForOrNamedAsLost(comesBack: Bool) throws {
        let cluster = try TestCluster(nodes: 5)
        cluster.kill(5)
        cluster.wipe(1, 2)
        cluster.pass(.seconds(10))
        #expect(cluster.layouts.allSatisfy { $0.epoch == Epoch(1) })
        #expect(cause(at: 1, cluster).contains("silent: n5 (") && cause(at: 1, cluster).contains("store: n1, n2; "))
        #expect(cause(at: 1, cluster).hasSuffix("coterie cluster recover n5 --accept-loss"))
        #expect(cluster.operate(at: 3) { .recover($0, lost: []) }?.failure?.message.hasPrefix("n5 must answer") == true)
        if comesBack {
            cluster.restart(5)
        } else {
            #expect(cluster.operate(at: 3) { .recover($0, lost: [MemberNumber(5)]) }?.isStored == true)
        }
        #expect(cluster.passUntil { haveVotes(cluster) })
        #expect(cluster.layouts.allSatisfy { $0.isForced != comesBack })
        #expect(try cluster.createType("a", at: 1)?.isStored == true)
    }

    @Test func whereNoVoterRemembersOneCommandEndsIt() throws {
        let cluster = try TestCluster()
        #expect(
            cluster.operate(at: 2) { .recover($0, lost: []) }?.failure?.code == .operationRefused, "nothing is wrong")
        for number in 1 ... 3 { cluster.kill(number) }
        for number in 1 ... 3 {
            cluster[number].engine.isDoubtful = true
            cluster.restart(number)
        }
        cluster.pass(.seconds(10))
        #expect(cluster.layouts.allSatisfy { $0.epoch == Epoch(1) })
        #expect(cause(at: 3, cluster).hasSuffix("run: coterie cluster recover --accept-loss"))
        #expect(cluster.operate(at: 2) { .recover($0, lost: []) }?.isStored == true)
        #expect(try cluster.createType("a", at: 3)?.isStored == true)
    }

    @Test(arguments: 0 ..< 10 as Range<UInt64>) func twoRecoveriesAtOnceNeverForkTheChain(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed)
        cluster.wipe(2, 3)
        cluster.settle()
        for number: UInt32 in [1, 2] {
            cluster.feed(.recover(ReplyToken(rawValue: 900 + UInt64(number)), lost: []), to: MemberNumber(number))
            for _ in 0 ..< seed { cluster.step() }
        }
        #expect(cluster.passUntil { haveVotes(cluster) })
        let learnt = cluster.nodes.values.flatMap(\.notes).compactMap { note -> Epoch? in
            if case .layoutLearnt(let epoch) = note { epoch } else { nil }
        }
        // A later recovery may follow the forced layout, but none stands beside it.
        #expect(!learnt.isEmpty && Set(learnt).count == Set(learnt.map(\.era)).count)
    }

    /// n2 and n3 answer that they have no vote, regain it, and decide a layout with n4. Only then n5 loses its vote, and answers.
    @Test(arguments: [false, true]) func votesThatComeAndGoDuringASurveyForceNothing(isBroken: Bool) throws {
        let cluster = try TestCluster(nodes: 5, settings: .fastRounds(without: isBroken ? .secondSurvey : nil))
        func asksFifth(_ message: Message, _ to: Int) -> Bool { message.kind == .layoutRequest && to == 5 }
        cluster.swallow { message, _, to in message.isOfTheChain || asksFifth(message, to) }
        cluster.wipe(2, 3)
        cluster.settle()
        cluster.feed(.recover(ReplyToken(rawValue: 900), lost: []), to: MemberNumber(1))
        cluster.settle()
        cluster.swallow { message, _, to in asksFifth(message, to) }
        try #require(cluster.passUntil(within: 6) { haveVotes(cluster) })
        cluster.part(1, 5)
        #expect(try cluster.createType("wishes", at: 4)?.isStored == true)
        var unsent = Effects()
        cluster[5].machine.control.handle(.votesLost, cluster.now, &unsent)
        cluster.pass(.seconds(2))
        cluster.onSend = nil
        cluster.pass(.seconds(10))
        #expect(cluster.layouts.allSatisfy { ($0.bucketType(named: "wishes") == nil) == isBroken })
    }
}

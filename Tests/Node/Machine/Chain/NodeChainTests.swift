// The layout chain within whole nodes: proposals through a door, votes that survive, staged changes, nodes that join and leave.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@testable import CoterieControl
@testable import CoterieNodeMachine

@Suite struct NodeChainTests {
    /// A layout with one more bucket type, behind the newest that the node has.
    private func next(_ cluster: TestCluster, at number: Int, type: String) throws -> Layout {
        let layout = cluster[number].machine.layout
        return try layout.changing(bucketTypes: layout.bucketTypes + [BucketType(name: type, n: 3, kind: .set)])
    }

    private func propose(_ layout: Layout, at number: Int, _ cluster: TestCluster, token: UInt64) {
        cluster.feed(.propose(ReplyToken(rawValue: token), layout), to: MemberNumber(UInt32(number)))
    }

    private func failure(_ reply: ClientReply?) -> Failure? {
        if case .failed(let failure)? = reply?.result { failure } else { nil }
    }

    @Test func aBucketTypeThatWasCreatedIsThereOnEveryNode() throws {
        let cluster = try TestCluster()
        propose(try next(cluster, at: 2, type: "wishes"), at: 2, cluster, token: 900)
        cluster.settle()
        #expect(cluster.reply(900)?.result == .stored(context: .init(), object: nil))
        for number in 1 ... 3 {
            #expect(cluster[number].machine.layout.epoch == Epoch(2))
            #expect(cluster[number].machine.layout.bucketType(named: "wishes")?.kind == .set)
        }
        #expect(cluster.call(1, put("k", "v")).values == nil, "requests go on")
    }

    @Test(arguments: 0 ..< 20 as Range<UInt64>) func ofTwoOperatorsOneIsToldThatHeLost(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed)
        propose(try next(cluster, at: 1, type: "a"), at: 1, cluster, token: 901)
        propose(try next(cluster, at: 3, type: "b"), at: 3, cluster, token: 903)
        cluster.pass(.seconds(9))
        let failures = [failure(cluster.reply(901)), failure(cluster.reply(903))]
        #expect(failures.compactMap { $0 }.map(\.code) == [.operationRefused], "seed \(seed): \(failures)")
        #expect(Set((1 ... 3).map { cluster[$0].machine.layout.digest }).count == 1)
        cluster[1].machine.layout.checkInvariants()
    }

    /// INV 31.
    @Test func withoutAMajorityOfTheVotersNothingIsDecidedAndStatusSaysWhoIsSilent() throws {
        let cluster = try TestCluster()
        cluster.kill(2)
        cluster.kill(3)
        propose(try next(cluster, at: 1, type: "a"), at: 1, cluster, token: 900)
        cluster.pass(.seconds(2))
        let waiting = cluster.status(1).waiting
        let why = try #require(waiting.first { $0.what == "layout 2" }?.why)
        #expect(why.hasPrefix("2 of 3 voters must answer; silent: n2 (it is ") && why.contains("n3 ("))
        cluster.pass(.seconds(9))
        #expect(failure(cluster.reply(900))?.code == .insufficientReplicas)
        #expect(failure(cluster.reply(900))?.outcome == .notApplied)
        #expect(cluster[1].machine.layout.epoch == Epoch(1))
    }

    @Test func whatWasPlannedForAnOlderLayoutIsRefused() throws {
        let cluster = try TestCluster()
        let stale = try next(cluster, at: 1, type: "a")
        propose(try next(cluster, at: 2, type: "b"), at: 2, cluster, token: 900)
        cluster.settle()
        propose(stale, at: 1, cluster, token: 901)
        #expect(failure(cluster.reply(901))?.message.contains("it is version 2 now; plan again") == true)
    }

    /// A promise is durable before it is told: a disk that does nothing keeps its node silent, and a restart brings it back.
    @Test func aVoteIsToldOnceItIsDurableAndIsRemembered() throws {
        let cluster = try TestCluster()
        cluster.kill(3)
        cluster[2].diskHangs = true
        propose(try next(cluster, at: 1, type: "a"), at: 1, cluster, token: 900)
        cluster.pass(.seconds(1))
        #expect(cluster[1].machine.layout.epoch == Epoch(1), "one vote is no majority")
        let votes = cluster[2].machine.view.votes
        #expect(votes?.promised != Ballot.none)
        cluster[2].diskHangs = false
        cluster.pass(.seconds(1))
        #expect(cluster[2].machine.layout.epoch == Epoch(2))
        cluster.restart(2)
        cluster.settle()
        #expect(cluster[2].machine.view.votes?.isWhole == true)
    }

    @Test func aNodeWhoseStoreIsLostVotesOnlyOnceTheOthersHaveToldIt() throws {
        let cluster = try TestCluster()
        cluster.restart(3, wiped: true)
        cluster.pass(.seconds(5))
        #expect(cluster[3].machine.isServing && cluster[3].machine.view.votes?.isWhole == true)

        // Of three two have lost theirs: the third alone cannot tell them, and version 2 is never decided.
        cluster.kill(2)
        cluster.kill(3)
        cluster.restart(2, wiped: true)
        cluster.restart(3, wiped: true)
        cluster.pass(.seconds(1))
        #expect(cluster[2].machine.view.votes?.canVote != true && cluster[3].machine.view.votes?.canVote != true)
        propose(try next(cluster, at: 1, type: "a"), at: 1, cluster, token: 900)
        cluster.pass(.seconds(11))
        #expect(failure(cluster.reply(900))?.outcome == .notApplied)
        #expect(cluster[1].machine.layout.bucketType(named: "a") == nil)
    }

    @Test func whereAMajorityOfTheVotersIsGoneForEverOneNodeGoesOnWithReplacements() throws {
        let cluster = try TestCluster()
        let others = [MemberNumber(2), MemberNumber(3)]
        cluster.feed(.recover(ReplyToken(rawValue: 900), lost: [MemberNumber(2)]), to: MemberNumber(1))
        cluster.settle()
        #expect(failure(cluster.reply(900))?.message.contains("a majority of the voters is left") == true)
        cluster.kill(2)
        cluster.kill(3)
        cluster.feed(.recover(ReplyToken(rawValue: 901), lost: others), to: MemberNumber(1))
        #expect(failure(cluster.reply(901))?.message.contains("have nodes ask to join first") == true)

        for number in [4, 5] {
            let joining = StagedChange.Joining(
                peer: Endpoint(host: "127.0.0.1", port: 7100 + number),
                http: Endpoint(host: "127.0.0.1", port: 8100 + number), process: UInt64(number))
            let request = JoinRequest(change: StagedChange(node: "n\(number)", joining: joining))
            cluster.feed(.connection(.joinRequest(request), from: ConnectionToken(rawValue: 1)), to: MemberNumber(1))
        }
        cluster.settle()
        cluster.feed(.recover(ReplyToken(rawValue: 902), lost: others), to: MemberNumber(1))
        cluster.settle()
        let layout = cluster[1].machine.layout
        #expect(layout.voters.map(\.rawValue) == [1, 4, 5] && layout.epoch > Epoch(1 << 52))
        #expect(cluster[1].machine.stagedChanges == [])
    }

    /// Six nodes, of which 4, 5 and 6 die when all but node 1 have learnt of a new bucket type. It has heard nothing meanwhile.
    private func survivorsOfWhomTheFirstIsBehind() throws -> TestCluster {
        let cluster = try TestCluster(nodes: 6)
        cluster.onSend = { _, _, to in to != MemberNumber(1) }
        propose(try next(cluster, at: 2, type: "wishes"), at: 2, cluster, token: 900)
        cluster.settle()
        for number in 4 ... 6 { cluster.kill(number) }
        cluster.settle()
        cluster.onSend = nil
        try #require((1 ... 3).map { cluster[$0].machine.layout.epoch.rawValue } == [1, 2, 2])
        return cluster
    }

    private func recover(_ cluster: TestCluster, token: UInt64) {
        cluster.feed(
            .recover(ReplyToken(rawValue: token), lost: (4 ... 6).map { MemberNumber($0) }), to: MemberNumber(1))
        cluster.settle()
    }

    @Test func aForcedLayoutFollowsTheNewestThatASurvivorHas() throws {
        let cluster = try survivorsOfWhomTheFirstIsBehind()
        recover(cluster, token: 901)
        #expect(
            failure(cluster.reply(901))?.message.hasSuffix("has layout 2, which this node must learn first") == true)
        recover(cluster, token: 902)
        for number in 1 ... 3 {
            let layout = cluster[number].machine.layout
            #expect(layout.isForced && layout.bucketType(named: "wishes") != nil)
        }
    }

    @Test func whatASurvivorSaidBeforeItWasAskedIsNoAnswer() throws {
        let cluster = try survivorsOfWhomTheFirstIsBehind()
        cluster.onSend = { _, _, to in to != MemberNumber(1) }
        recover(cluster, token: 901)
        let late = Message.layoutReply(LayoutReply(layout: cluster[1].machine.layout.encoded()))
        cluster.feed([.peer(late, from: MemberNumber(2)), .peer(late, from: MemberNumber(3))], to: MemberNumber(1))
        cluster.pass(.seconds(12))
        #expect(failure(cluster.reply(901))?.message.hasPrefix("n2, n3 may know a newer layout") == true)
        #expect(cluster[1].machine.layout.epoch == Epoch(1))
    }

    @Test func noLayoutIsForcedWhileANewerOneIsOnItsWayToADisk() throws {
        for learner in [1, 2] {
            let cluster = try TestCluster(nodes: 6)
            cluster[learner].diskHangs = true
            let news = Message.layoutReply(LayoutReply(layout: try next(cluster, at: 4, type: "wishes").encoded()))
            cluster.feed(.peer(news, from: MemberNumber(4)), to: MemberNumber(UInt32(learner)))
            for number in 4 ... 6 { cluster.kill(number) }
            recover(cluster, token: 901)
            cluster[learner].diskHangs = false
            cluster.pass(.seconds(3))
            #expect(failure(cluster.reply(901))?.code == .notInSync && cluster[1].machine.layout.epoch == Epoch(2))
        }
    }

    // MARK: Staged changes

    private func stage(_ change: StagingChange, at number: Int, _ cluster: TestCluster) {
        cluster.feed(
            .stage(ReplyToken(rawValue: 7_000 + UInt64(cluster.clock)), change), to: MemberNumber(UInt32(number)))
        cluster.pass(.milliseconds(5))
    }

    private func lists(_ cluster: TestCluster) -> [[StagedChange]] {
        cluster.numbers.map { cluster.nodes[$0]!.machine.stagedChanges }
    }

    @Test func aChangeThatCannotBeStoredIsNotStaged() throws {
        let cluster = try TestCluster()
        cluster[1].engine.refusal = .diskFull("told so")
        stage(.stage(StagedChange(node: "n3", weight: 2)), at: 1, cluster)
        #expect(cluster.replies.values.map(\.failure?.code) == [.readOnly])
        #expect(lists(cluster) == [[], [], []])
    }

    @Test func everyNodeShowsTheSameStagedChangesAndTheLatestWordWins() throws {
        let cluster = try TestCluster()
        stage(.stage(StagedChange(node: "n3", weight: 2)), at: 1, cluster)
        stage(.stage(StagedChange(node: "n3", zone: "b")), at: 2, cluster)
        stage(.stage(StagedChange(node: "n2", standing: .leaving)), at: 3, cluster)
        let wanted = [StagedChange(node: "n2", standing: .leaving), StagedChange(node: "n3", weight: 2, zone: "b")]
        #expect(lists(cluster) == [wanted, wanted, wanted])

        // One that was away comes to know them, also what was taken back.
        cluster.kill(1)
        stage(.clear("n2"), at: 2, cluster)
        cluster.restart(1)
        cluster.settle()
        #expect(lists(cluster) == Array(repeating: [wanted[1]], count: 3))
        stage(.clear(nil), at: 1, cluster)
        #expect(lists(cluster) == [[], [], []])
    }

    @Test func whatHasComeAboutIsNotStagedAnyMore() throws {
        let cluster = try TestCluster()
        let change = StagedChange(node: "n3", weight: 2)
        stage(.stage(change), at: 1, cluster)
        let layout = cluster[1].machine.layout
        propose(try layout.beginning([], members: try layout.members(after: [change])), at: 1, cluster, token: 900)
        cluster.settle()
        #expect(cluster[2].machine.layout.member(named: "n3")?.weight == 2)
        #expect(lists(cluster) == [[], [], []])
    }

    @Test func aProcessThatOffersItselfIsStagedOnceAndNotAgainstAnOperatorsWill() throws {
        let cluster = try TestCluster()
        let joining = StagedChange.Joining(
            peer: Endpoint(host: "127.0.0.1", port: 7104), http: Endpoint(host: "127.0.0.1", port: 8104), process: 77)
        let request = Message.joinRequest(JoinRequest(change: StagedChange(node: "n4", joining: joining)))
        func offer() {
            cluster.feed(.connection(request, from: ConnectionToken(rawValue: 1)), to: MemberNumber(2))
            cluster.settle()
        }
        offer()
        offer()
        #expect(cluster[1].machine.stagedChanges.map(\.node) == ["n4"])
        stage(.clear("n4"), at: 1, cluster)
        offer()
        #expect(lists(cluster) == [[], [], []])
    }

    /// From the plan to the last version, with nobody but the nodes themselves at work.
    @Test func aMemberHandsItsSlotsOverAndGoes() throws {
        let cluster = try TestCluster(nodes: 4)
        for number in 0 ..< 20 { _ = cluster.call(1, put("k\(number)", "v\(number)")) }
        let layout = cluster[1].machine.layout
        let members = try layout.members(after: [StagedChange(node: "n4", standing: .leaving)])
        propose(try Plan(of: layout, members: members).next, at: 2, cluster, token: 900)
        cluster.pass(.seconds(30))
        for number in 1 ... 3 { #expect(cluster[number].machine.layout.members.map(\.name) == ["n1", "n2", "n3"]) }
        #expect(cluster[4].notes.contains { if case .dismissed = $0 { true } else { false } })
        cluster.kill(4)
        for number in 0 ..< 20 {
            #expect(cluster.call(3, get("k\(number)") { $0.r = .all }).values == ["v\(number)"], "k\(number)")
        }
    }

    /// It would refuse the hint, and the write would end as unknown.
    @Test func aWriteWaitsForAnOwnerRatherThanCountOnAMemberThatGoes() throws {
        let cluster = try TestCluster(nodes: 4)
        let layout = cluster[1].machine.layout
        let members = try layout.members(after: [StagedChange(node: "n4", standing: .leaving)])
        propose(try Plan(of: layout, members: members).next, at: 1, cluster, token: 900)
        for _ in 0 ..< 100_000 where cluster[1].machine.layout.departed.isEmpty { cluster.step() }
        for other: UInt32 in [2, 3] { cluster.disconnect(MemberNumber(1), MemberNumber(other)) }
        let token = cluster.ask(1, put("k", "v"))
        cluster.settle()
        cluster.connect(MemberNumber(1), MemberNumber(2))
        cluster.pass(.seconds(1))
        #expect(cluster.reply(token)?.isStored == true)
    }

    /// It decides on its dismissal with one other, which alone learns that, and loses its disk.
    @Test func aMemberStaysUntilItsDismissalWouldOutliveADisk() throws {
        let cluster = try TestCluster(replicas: 1)
        var hasGone: Bool { cluster[2].notes.contains { if case .dismissed = $0 { true } else { false } } }
        let layout = cluster[1].machine.layout
        let members = try layout.members(after: [StagedChange(node: "n2", standing: .leaving)])
        propose(try Plan(of: layout, members: members).next, at: 1, cluster, token: 900)
        for _ in 0 ..< 100_000 where cluster[3].machine.layout.departed.isEmpty { cluster.step() }
        cluster[3].diskHangs = true
        cluster.pass(.seconds(10))
        try #require(cluster[1].machine.layout.members.count == 2 && cluster[3].machine.layout.members.count == 3)
        #expect(!hasGone)

        cluster.kill(1)
        cluster.restart(3)
        cluster.restart(1, wiped: true)
        cluster.pass(.seconds(30))
        #expect(hasGone)
        for number in [1, 3] {
            #expect(cluster[number].machine.isServing && cluster[number].machine.layout.members.count == 2)
        }
    }

    @Test func aLostMemberThatHasNothingIsDismissedByTheOthers() throws {
        let cluster = try TestCluster()
        let layout = cluster[1].machine.layout
        let fourth = Member(
            number: MemberNumber(4), name: "n4", peer: Endpoint(host: "127.0.0.1", port: 7104),
            http: Endpoint(host: "127.0.0.1", port: 8104))
        let joined = try layout.beginning([], members: layout.members + [fourth])
        propose(joined, at: 1, cluster, token: 900)
        cluster.settle()
        #expect(cluster[2].machine.layout == joined)

        let leaving = try joined.members(after: [StagedChange(node: "n4", standing: .lost)])
        propose(try joined.beginning([], members: leaving), at: 1, cluster, token: 901)
        cluster.pass(.seconds(10))
        for number in 1 ... 3 {
            #expect(cluster[number].machine.layout.epoch == Epoch(4))
            #expect(cluster[number].machine.layout.members.map(\.name) == ["n1", "n2", "n3"])
            #expect(cluster[number].machine.layout.nextMember == MemberNumber(5), "its number is never given again")
        }
    }
}

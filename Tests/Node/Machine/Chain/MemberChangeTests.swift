// Changes of the members that meet trouble: a joiner that moves, a node that dies during a transition, a founder that is left behind.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieNodeMachine

@Suite struct MemberChangeTests {
    // MARK: Joiners

    private func ask(toJoin name: String, port: Int, process: UInt64, at number: UInt32, _ cluster: TestCluster) {
        let joining = StagedChange.Joining(
            peer: Endpoint(host: "127.0.0.1", port: port), http: Endpoint(host: "127.0.0.1", port: port + 1_000),
            process: process)
        let request = Message.joinRequest(JoinRequest(change: StagedChange(node: name, joining: joining)))
        cluster.feed(.connection(request, from: ConnectionToken(rawValue: process)), to: MemberNumber(number))
        cluster.settle()
    }

    /// As all nodes have them.
    private func joiners(_ cluster: TestCluster) -> Set<[String]> {
        Set(cluster.nodes.values.map { $0.machine.stagedChanges.map { "\($0.node):\($0.joining?.peer.port ?? 0)" } })
    }

    @Test func theNewestRequestForANameCounts() throws {
        let cluster = try TestCluster()
        ask(toJoin: "n4", port: 7104, process: 1, at: 1, cluster)
        ask(toJoin: "n4", port: 7105, process: 2, at: 2, cluster)
        #expect(joiners(cluster) == [["n4:7105"]])
        ask(toJoin: "n4", port: 7104, process: 1, at: 3, cluster)
        #expect(joiners(cluster) == [["n4:7105"]], "the older process still runs")
        _ = cluster.operate(at: 1) { .stage($0, .clear("n4")) }
        ask(toJoin: "n4", port: 7104, process: 1, at: 3, cluster)
        #expect(joiners(cluster) == [["n4:7104"]], "the newer one was refused")
    }

    @Test func theNewestRequestForAnAddressCounts() throws {
        let cluster = try TestCluster()
        ask(toJoin: "typo", port: 7104, process: 1, at: 1, cluster)
        ask(toJoin: "n4", port: 7104, process: 2, at: 2, cluster)
        #expect(joiners(cluster) == [["n4:7104"]])
    }

    @Test(arguments: [7104, 7105]) func whatIsStagedForAJoinerOutlivesItsRestart(port: Int) throws {
        let cluster = try TestCluster()
        ask(toJoin: "n4", port: 7104, process: 1, at: 1, cluster)
        _ = cluster.operate(at: 1) { .stage($0, .stage(StagedChange(node: "n4", weight: 2, replaces: "n3"))) }
        ask(toJoin: "n4", port: port, process: 2, at: 2, cluster)
        let staged = try #require(cluster[3].machine.stagedChanges.first)
        #expect(staged.joining?.process == 2 && staged.weight == 2 && staged.replaces == "n3")
    }

    // MARK: A node dies

    private func commit(_ change: StagedChange, _ cluster: TestCluster) throws {
        let layout = cluster[1].machine.layout
        let next = try Plan(of: layout, members: layout.members(after: [change])).next
        #expect(cluster.operate(at: 1) { .propose($0, next) }?.isStored == true)
    }

    private func fill(_ cluster: TestCluster) {
        for number in 0 ..< 30 { #expect(cluster.call(1, put("k\(number)", "v") { $0.w = .all }).isStored) }
    }

    private func expectEveryCopy(_ cluster: TestCluster) {
        for number in 0 ..< 30 {
            let reply = cluster.call(
                1,
                get("k\(number)") {
                    $0.r = .all
                    $0.sloppy = false
                })
            #expect(reply.values == ["v"])
        }
    }

    @Test(arguments: [false, true]) func aDeadSourceIsDeclaredLostDuringTheTransition(isBroken: Bool) throws {
        let cluster = try TestCluster(nodes: 4, settings: .fastRounds(without: isBroken ? .sourcesAfterLoss : nil))
        fill(cluster)
        cluster.kill(4)
        try commit(StagedChange(node: "n4", standing: .leaving), cluster)
        let advice = "coterie cluster leave n4 --lost"
        #expect(
            cluster.passUntil { (1 ... 3).flatMap { cluster.status($0).waiting }.contains { $0.why.contains(advice) } })
        try commit(StagedChange(node: "n4", standing: .lost), cluster)
        #expect(cluster.passUntil(within: 20) { cluster.layouts.allSatisfy { $0.members.count == 3 } } != isBroken)
        if !isBroken { expectEveryCopy(cluster) }
    }

    @Test func aRebuildDoesNotWaitForAMemberThatIsDeclaredLost() throws {
        let cluster = try TestCluster(nodes: 5)
        fill(cluster)
        cluster.kill(5)
        cluster.restart(4, wiped: true)
        cluster.pass(.seconds(10))
        try #require(!cluster[4].machine.isServing, "n5 may have the only copy of a write")
        try commit(StagedChange(node: "n5", standing: .lost), cluster)
        #expect(cluster.passUntil { cluster[4].machine.isServing && cluster[4].machine.layout.members.count == 4 })
        expectEveryCopy(cluster)
    }

    /// n5 leaves, and n4, which gives and takes slots and votes, dies at some point of that.
    @Test(arguments: [0, 150, 400, 900]) func aLeaveGoesOnWhenAnotherNodeIsLost(afterSteps: Int) throws {
        let cluster = try TestCluster(nodes: 5)
        fill(cluster)
        let members = try cluster.layout.members(after: [StagedChange(node: "n5", standing: .leaving)])
        let next = try Plan(of: cluster.layout, members: members).next
        cluster.feed(.propose(ReplyToken(rawValue: 900), next), to: MemberNumber(1))
        while cluster.reply(900) == nil, cluster.step() {}
        for _ in 0 ..< afterSteps { cluster.step() }
        cluster.kill(4)
        cluster.pass(.seconds(3))
        try commit(StagedChange(node: "n4", standing: .lost), cluster)
        #expect(cluster.passUntil { (1 ... 3).allSatisfy { cluster[$0].machine.layout.members.count == 3 } })
        cluster.kill(5)
        expectEveryCopy(cluster)
    }

    @Test func aLostNodeIsNotAskedToHandOver() throws {
        let layout = try TestCluster(nodes: 4).layout
        let lost = try layout.beginning([], members: layout.members(after: [StagedChange(node: "n4", standing: .lost)]))
        #expect(lost.hasDone(StagedChange(node: "n4", standing: .leaving)))
    }

    // MARK: Announced layouts

    @Test func anAnnouncedLayoutCountsOnlyWhereItNamesThisNode() throws {
        let cluster = try TestCluster()
        func announce(_ layout: Layout) {
            let message = Message.layoutReply(LayoutReply(layout: layout.encoded()))
            cluster.feed(.connection(message, from: ConnectionToken(rawValue: 1)), to: MemberNumber(1))
            cluster.settle()
        }
        var members = cluster.layout.members
        members[0].peer = Endpoint(host: "127.0.0.1", port: 7999)
        announce(try cluster.layout.beginning([], members: members))
        #expect(cluster.layouts.allSatisfy { $0.epoch == Epoch(1) })
        announce(cluster.layout.goingOn())
        #expect(cluster.layouts.allSatisfy { $0.epoch == Epoch(2) })
        #expect(cluster.nodes.values.allSatisfy { !$0.notes.contains(.quarantined) })
    }
}

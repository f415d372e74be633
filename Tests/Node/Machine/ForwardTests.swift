// INV 5: one client write, one dot, whatever is forwarded or retried inside.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct ForwardTests {
    @Test func aConnectionThatBreaksAndComesBackCostsNoSecondDot() throws {
        let cluster = try TestCluster(nodes: 5)
        let stranger = cluster.stranger(to: "k")
        let owner = cluster.owners("k")[0]
        var swallowed = 0
        cluster.onSend = { message, from, _ in
            if case .response = message, from == MemberNumber(UInt32(owner)), swallowed == 0 {
                swallowed += 1
                return false
            }
            return true
        }
        let token = cluster.ask(stranger, put("k", "v"))
        cluster.settle()
        #expect(swallowed == 1)
        #expect(cluster.reply(token) == nil)
        let (a, b) = (MemberNumber(UInt32(stranger)), MemberNumber(UInt32(owner)))
        cluster.disconnect(a, b)
        cluster.connect(a, b)
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        #expect(cluster.call(1, get("k")).values == ["v"])
        #expect(cluster[owner].machine.counters.replayed == 1)
    }

    /// Others reach both ends of the link, so nobody is suspected.
    @Test(arguments: [true, false]) func writesGoAroundALinkThatPassesNothing(towardsOwner: Bool) throws {
        let cluster = try TestCluster(nodes: 5)
        let (stranger, owners) = (cluster.stranger(to: "k"), cluster.owners("k"))
        func minter() -> Int? {
            let reply = cluster.call(stranger, put("k", "v"))
            return reply.isStored ? Int(reply.receipt.coordinator.rawValue) : nil
        }
        let cut = towardsOwner ? (stranger, owners[0]) : (owners[0], stranger)
        cluster.swallow { _, from, to in (from, to) == cut }
        let first = cluster.ask(stranger, put("k", "v") { $0.timeout = .seconds(2) })
        cluster.pass(ReplicationSettings().hintAfter)
        for _ in 0 ..< 3 {
            #expect(minter() == owners[1])
            cluster.pass(.seconds(10))
        }
        // It may have arrived, and so goes to nobody else.
        #expect(cluster.reply(first)?.failure?.outcome == .unknown)
        // Any answer brings the owner back.
        cluster.onSend = nil
        _ = cluster.call(stranger, get("k") { $0.r = .all })
        #expect(minter() == owners[0])
    }

    @Test func readsThatWereLateWarnOfASilentOwnerBeforeAWriteIsLost() throws {
        let cluster = try TestCluster(nodes: 5)
        let (stranger, owners) = (cluster.stranger(to: "k"), cluster.owners("k"))
        _ = cluster.call(stranger, put("k", "v") { $0.w = .all })
        cluster.swallow { _, from, to in (from, to) == (stranger, owners[0]) }
        for _ in 0 ..< 3 { _ = cluster.ask(stranger, get("k")) }
        cluster.pass(ReplicationSettings().hintAfter + .milliseconds(100))
        #expect(cluster.call(stranger, put("k", "w")).isStored)
    }

    @Test func anOwnerThatComesBackInAnotherLifeLeavesTheOutcomeUnknown() throws {
        let cluster = try TestCluster(nodes: 5)
        let stranger = cluster.stranger(to: "k")
        let owner = cluster.owners("k")[0]
        cluster.onSend = { message, from, _ in
            if case .response = message, from == MemberNumber(UInt32(owner)) { return false }
            return true
        }
        let token = cluster.ask(stranger, put("k", "v"))
        cluster.settle()
        cluster.restart(owner)
        let reply = try #require(cluster.reply(token))
        #expect(reply.failure?.code == .ownerLost)
        #expect(reply.failure?.outcome == .unknown)
    }

    @Test func anOwnerThatStaysAwayLeavesTheOutcomeUnknownAfterTheGrace() throws {
        let cluster = try TestCluster(nodes: 5)
        let stranger = cluster.stranger(to: "k")
        let owner = cluster.owners("k")[0]
        cluster.onSend = { message, _, _ in
            if case .response = message { return false }
            return true
        }
        let token = cluster.ask(stranger, put("k", "v"))
        cluster.settle()
        cluster.kill(owner)
        #expect(cluster.reply(token) == nil)
        cluster.pass(.seconds(2))
        #expect(cluster.reply(token)?.failure?.outcome == .unknown)
    }

    @Test func aRequestThatDidNotLeaveGoesToTheNextOwner() throws {
        let cluster = try TestCluster(nodes: 5)
        let stranger = MemberNumber(UInt32(cluster.stranger(to: "k")))
        let owner = MemberNumber(UInt32(cluster.owners("k")[0]))
        var request: Message?
        cluster.onSend = { message, _, to in
            if case .request = message, to == owner {
                request = message
                return false
            }
            return true
        }
        let token = cluster.ask(Int(stranger.rawValue), put("k", "v"))
        cluster.settle()
        cluster.feed(.unsent(try #require(request), to: owner), to: stranger)
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        #expect(cluster.call(1, get("k")).object?.siblings.count == 1)
    }

    @Test func aRepeatedRequestOfAConnectionCountsOnce() throws {
        let cluster = try TestCluster()
        let owner = MemberNumber(UInt32(cluster.owners("k")[0]))
        let id = RequestID(origin: 7, sequence: 1)
        let request = Request(id: id, epoch: Epoch(1), timeLeft: .seconds(5), request: put("k", "v"))
        cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 1)), to: owner)
        cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 2)), to: owner)
        cluster.settle()
        cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 3)), to: owner)
        cluster.settle()
        #expect(cluster.connectionReplies[id]?.count == 2)
        #expect(cluster.connectionReplies[id]?.allSatisfy(\.isStored) == true)
        #expect(cluster.call(1, get("k")).object?.siblings.count == 1)
    }

    /// Copies that were on their way when their client went on: one of a write that was answered, one of a write still under way.
    @Test(arguments: [true, false]) func whatAClientWaitsForNoMoreIsForgottenAndStillCountsOnce(isBatched: Bool) throws
    {
        let cluster = try TestCluster()
        func write(_ number: UInt64, firstIncomplete: UInt64 = 0) -> Input {
            let request = Request(
                id: RequestID(origin: 7, sequence: number), epoch: Epoch(1), timeLeft: .seconds(5),
                firstIncomplete: firstIncomplete,
                request: put("k\(number)", "v") {
                    $0.returnBody = !isBatched
                })
            return .connection(.request(request), from: ConnectionToken(rawValue: 1))
        }
        func send(_ inputs: Input...) {
            cluster.feed(inputs, to: MemberNumber(1))
            cluster.settle()
        }
        send(write(1))
        send(write(2), write(3), write(4, firstIncomplete: 3))
        send(write(1), write(2), write(3), write(4))
        let outcomes = (1 ... 4).map {
            cluster.connectionReplies[RequestID(origin: 7, sequence: $0)]?.map(\.failure?.outcome)
        }
        #expect(outcomes == [[nil, .unknown], [nil, .unknown], [nil, nil], [nil, nil]])
        #expect(cluster[1].machine.ownWrites == 4)
    }

    /// Whoever heard that nothing was applied believes it: a copy that comes later must not be carried.
    @Test func aRefusedRequestIsRefusedAgainUnderItsNumber() throws {
        let cluster = try TestCluster()
        let owner = cluster.owners("k")[0]
        let member = MemberNumber(UInt32(owner))
        cluster[owner].engine.refusal = .diskFull("no space")
        let id = RequestID(origin: 7, sequence: 1)
        let request = Request(id: id, epoch: Epoch(1), timeLeft: .seconds(5), request: put("k", "v"))
        cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 1)), to: member)
        cluster.settle()
        cluster[owner].engine.refusal = nil
        cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 1)), to: member)
        cluster.settle()
        #expect(cluster.connectionReplies[id]?.map(\.failure?.outcome) == [.notApplied, .notApplied])
        #expect(cluster.held(owner, "k") == nil)
        #expect(cluster.call(owner, put("k", "v")).isStored)
    }
}

@Suite struct RepeatedForwardTests {
    /// A repetition that does not leave says nothing about the first try, which may have arrived.
    @Test func aRepetitionThatDoesNotLeaveGoesToNoOtherOwner() throws {
        let cluster = try TestCluster(nodes: 5)
        let stranger = MemberNumber(UInt32(cluster.stranger(to: "k")))
        let owner = MemberNumber(UInt32(cluster.owners("k")[0]))
        var isFirst = true
        var repetition: Message?
        cluster.onSend = { message, from, to in
            if case .response = message, from == owner { return false }
            guard case .request = message, to == owner else { return true }
            if isFirst {
                isFirst = false
                return true
            }
            repetition = message
            return false
        }
        let token = cluster.ask(Int(stranger.rawValue), put("k", "v"))
        cluster.settle()
        cluster.disconnect(stranger, owner)
        cluster.connect(stranger, owner)
        cluster.feed(.unsent(try #require(repetition), to: owner), to: stranger)
        cluster.settle()
        cluster.onSend = nil
        cluster.disconnect(stranger, owner)
        cluster.connect(stranger, owner)
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        #expect(cluster.call(1, get("k")).object?.siblings.count == 1)
    }

    @Test func aRequestThatFellOutOfMemoryIsNotCarriedAgain() throws {
        var settings = ReplicationSettings()
        settings.rememberedRequests = 2
        let cluster = try TestCluster(settings: settings)
        let owner = MemberNumber(UInt32(cluster.owners("k")[0]))
        func ask(_ sequence: UInt64) {
            let id = RequestID(origin: 7, sequence: sequence)
            let request = Request(id: id, epoch: Epoch(1), timeLeft: .seconds(5), request: put("k", "v\(sequence)"))
            cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 1)), to: owner)
            cluster.settle()
        }
        for sequence in UInt64(1) ... 4 { ask(sequence) }
        ask(1)
        let replies = try #require(cluster.connectionReplies[RequestID(origin: 7, sequence: 1)])
        #expect(replies.count == 2)
        #expect(replies[1].failure?.outcome == .unknown)
        #expect(cluster.call(1, get("k")).object?.siblings.count == 4)
    }
}

// Notes of what was taken wait for the member that had added it, and for nobody else. In the end they go, whatever has happened.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct DischargingTests {
    /// Else the key would grow until it takes no more writes.
    @Test(arguments: [1, 300], [false, true]) func notesGoWhileAnotherOwnerIsAway(resets: Int, wasHeard: Bool) throws {
        let cluster = try TestCluster(nodes: 3, types: [BucketType(name: "redis", n: 3, kind: .redis)])
        func write(_ operation: RedisOperation, at node: Int) {
            #expect(
                cluster.call(node, update("k", RedisUnion.self, operation, bucketType: "redis") { $0.ordered = .off })
                    .isStored)
        }
        if wasHeard {
            write(.assign(ByteBuffer(string: "0")), at: 3)
            cluster.pass(.seconds(5))
        }
        cluster.kill(3)
        for _ in 0 ..< resets {
            write(.add(RedisNumber(1), to: .string, isWhole: true), at: 1)
            write(.assign(ByteBuffer(string: "0")), at: 2)
        }
        cluster.pass(.seconds(5))
        #expect([1, 2].map { cluster.held($0, "k", type: "redis")?.siblings.count } == [1, 1])
    }

    private let redis = [BucketType(name: "default", n: 3, kind: .redis)]

    private func cluster(_ change: (inout ReplicationSettings) -> Void = { _ in }) throws -> TestCluster {
        var settings = ReplicationSettings.fastRounds()
        change(&settings)
        return try TestCluster(settings: settings, types: redis)
    }

    @Test(arguments: [100, 65_536], [false, true]) func manyGoSoon(remembered: Int, lieOnDisk: Bool) throws {
        let cluster = try cluster { $0.endingsRemembered = remembered }
        cluster.leaveNotes(0 ..< 400)
        cluster[1].engine.readsAreSlow = lieOnDisk
        cluster.pass(.seconds(15))
        #expect(cluster.storedKeys == 0)
        #expect((1 ... 3).map { cluster[$0].machine.counters.folds } == [400, 0, 0])
    }

    /// Fifty a second, of which the budget would take five at most.
    @Test func writesPayForTheirNotes() throws {
        let cluster = try cluster { $0.background.operationsPerSecond = 5 }
        for first in stride(from: 0, to: 500, by: 5) {
            cluster.leaveNotes(first ..< first + 5)
            cluster.pass(.milliseconds(100))
        }
        #expect(cluster[1].machine.counters.folds > 350)
    }

    @Test func withoutWritesTheyGoAtThePaceOfTheBudget() throws {
        let cluster = try cluster { $0.background.operationsPerSecond = 10 }
        cluster.leaveNotes(0 ..< 200)
        cluster.pass(.seconds(5))
        #expect((10 ... 60).contains(cluster[1].machine.counters.folds))
    }

    @Test func theNextLifeFindsThem() throws {
        let cluster = try cluster()
        cluster.leaveNotes(0 ..< 5)
        cluster.restart(1)
        cluster.pass(.seconds(20))
        #expect(cluster.storedKeys == 0)
    }

    @Test func whoRemovesWhatItsEarlierLifeAddedSeesToTheNote() throws {
        let cluster = try cluster()
        cluster.write(.add(1), at: 1)
        cluster.restart(1)
        cluster.pass(.seconds(5))
        cluster.write(.remove, at: 1)
        cluster.pass(.seconds(20))
        #expect(cluster.storedKeys == 0)
    }

    /// Only n3 knows that the earlier life went on, and its adverts get lost while its rounds are heard. Without the note the 5 would come back.
    @Test func aLifeIsNotOverByAnOldAdvert() throws {
        let cluster = try cluster()
        cluster.write(.add(5), at: 1)
        cluster.pass(.seconds(3))
        var late: Message?
        cluster.swallow { message, _, to in
            if message.isStore, to == 3 { late = message }
            return message.isStore
        }
        cluster.write(.add(2), at: 1)
        cluster.onSend = nil
        cluster.restart(1, wiped: true)
        cluster.pass(.seconds(5))
        cluster.swallow { message, from, _ in message.kind == .adverts && from == 3 }
        cluster.feed(.peer(try #require(late), from: MemberNumber(1)), to: MemberNumber(3))
        cluster.write(.remove, at: 2)
        cluster.pass(.seconds(30))
        try #require(cluster[1].machine.view.rounds.current >= 5)
        #expect(cluster.reclaim(1).noted == 1)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(try cluster.number("k", at: 1) == 2)
    }

    @Test func aLifetimeOfNothingGoes() throws {
        let cluster = try cluster()
        cluster.write(.add(1), at: 1)
        cluster.part(2)
        cluster.write(.setLifetime(WallTime(milliseconds: cluster.now.wall.milliseconds + 3_600_000)), at: 2)
        cluster.write(.remove, at: 1)
        cluster.onSend = nil
        cluster.pass(.seconds(20))
        #expect(cluster.storedKeys == 0)
    }

    @Test func notesThatAreNeededMakeNoWalksWithoutEnd() throws {
        let cluster = try cluster { $0.endingsRemembered = 1 }
        let names = ["a", "b", "c"]
        cluster.write(.add(5), names, at: 1)
        cluster.part(1)
        cluster.write(.add(2), names, at: 1)
        cluster.write(.remove, names, at: 2)
        cluster.onSend = nil
        cluster.pass(.seconds(20))
        func looks() -> Int { cluster.status(1).background.kinds[BackgroundKind.reclaim.rawValue].operations }
        let before = looks()
        cluster.pass(.seconds(10))
        #expect(looks() == before)
        for name in names { #expect(try cluster.number(name, at: 1) == 2) }
    }
}

// MARK: Who had added is no owner any more

extension DischargingTests {
    /// Its owner has added 5, and is handing the slot over.
    private func handover(beforehand: (Handover) -> Void = { _ in }) throws -> Handover {
        let handover = try Handover(types: redis) { $0.roundInterval = .zero }
        handover.cluster.write(.add(5), at: handover.owner)
        beforehand(handover)
        try handover.begin()
        handover.cluster.pass(.seconds(3))
        return handover
    }

    @Test(arguments: [false, true]) func theOwnersSeeToIt(isUnderWay: Bool) throws {
        let handover = try handover()
        if isUnderWay { handover.cluster.write(.remove, at: handover.second) }
        handover.cluster.pass(.seconds(3))
        handover.finalise(at: handover.third)
        if !isUnderWay { handover.cluster.write(.remove, at: handover.second) }
        handover.cluster.pass(.seconds(30))
        #expect(handover.cluster.storedKeys == 0)
    }

    @Test func notBeforeAllMembersAreRoundsFurther() throws {
        // Those under an earlier version do not count.
        let handover = try handover {
            $0.cluster.leaveNotes(0 ..< 1)
            $0.cluster.pass(.seconds(20))
        }
        handover.finalise(at: handover.third)
        handover.cluster.kill(handover.owner)
        handover.cluster.write(.remove, at: handover.second)
        handover.cluster.pass(.seconds(30))
        #expect(handover.cluster.held(handover.second, "k")?.siblings.count == 1)
    }

    /// Only its successor knows that it went on. Without the note the 5 would come back.
    @Test func notWhileAnotherOwnerHasMoreOfTheSum() throws {
        let handover = try handover {
            $0.cluster.swallow { message, _, _ in message.isStore || message.kind == .pull }
            $0.cluster.write(.add(2), at: $0.owner)
        }
        handover.finalise(at: handover.third)
        handover.cluster.write(.remove, at: handover.second)
        handover.cluster.pass(.seconds(30))
        try #require(handover.cluster[handover.second].machine.view.rounds.current > 6)
        handover.cluster.onSend = nil
        handover.cluster.pass(.seconds(30))
        #expect(try handover.cluster.number("k", at: handover.second) == 2)
    }
}

extension RedisOperation {
    fileprivate static func add(_ amount: Int64) -> Self { .add(RedisNumber(amount), to: .string, isWhole: true) }
}

extension TestCluster {
    fileprivate func write(_ operation: RedisOperation, _ names: [String] = ["k"], at node: Int) {
        let requests = names.map { name in
            var request = update(name, RedisUnion.self, operation, bucketType: "default")
            (request.options.r, request.options.w, request.options.ordered) = (.one, .one, .off)
            return request
        }
        let tokens = ask(node, requests)
        settle()
        #expect(tokens.allSatisfy { reply($0)?.isStored == true })
    }

    /// For n1.
    fileprivate func leaveNotes(_ numbers: Range<Int>) {
        let names = numbers.map { "k\($0)" }
        write(.add(1), names, at: 1)
        write(.remove, names, at: 2)
    }

    fileprivate func number(_ name: String, at node: Int) throws -> Int64? {
        try RedisState(#require(held(node, name))).text(of: .string)?.wholeNumber
    }

    fileprivate var storedKeys: Int {
        nodes.values.flatMap { node in node.engine.groups.map(node.engine.count) }.reduce(0, +)
    }
}

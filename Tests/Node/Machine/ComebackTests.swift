// An owner comes back: it passes by no owner that is well, and its updates act on what was written meanwhile.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct ComebackTests {
    private let cluster: TestCluster
    private let back: Int
    private let others: [Int]
    private let strangers: [Int]

    init() throws {
        cluster = try TestCluster(nodes: 5, types: [.plainRedis()])
        let owners = cluster.owners("k", type: "redis")
        (back, others, strangers) = (owners[0], Array(owners[1...]), Set(1 ... 5).subtracting(owners).sorted())
        #expect(cluster.call(back, append("a")).isStored)
        cluster.pass(.seconds(3))
    }

    private func append(_ text: String, _ choose: (inout RequestOptions) -> Void = { _ in }) -> ClientRequest {
        var request = update("k", RedisUnion.self, .append(ByteBuffer(string: text)), bucketType: "redis")
        choose(&request.options)
        return request
    }

    private func text() throws -> String? {
        let object = try #require(cluster.call(others[0], get("k", type: "redis") { $0.r = .all }).object)
        return try RedisState(object).text(of: .string).map { String(buffer: $0) }
    }

    private func member(_ node: Int) -> MemberNumber { MemberNumber(UInt32(node)) }
    private func readsFirst(_ node: Int) -> Int { cluster[node].machine.counters.updatesCatchingUp }

    /// No hint brings it.
    private func writeElsewhere() { #expect(cluster.call(others[0], append("b") { $0.sloppy = false }).isStored) }

    private func comeBack(reaching: [Int]? = nil) {
        cluster.kill(back)
        writeElsewhere()
        cluster.restart(back, reaching: reaching)
        cluster.settle()
    }

    @Test func itsFirstWritesWaitForAllOwners() throws {
        comeBack(reaching: strangers)
        let write = cluster.ask(back, append("c"))
        for owner in others {
            cluster.pass(.milliseconds(100))
            #expect(cluster.reply(write)?.receipt == nil)
            cluster.connect(member(back), member(owner))
        }
        cluster.settle()
        #expect(cluster.reply(write)?.receipt.metPrimary == 2)
        #expect(try text() == "abc")
    }

    @Test(arguments: [100, 60_000] as [Int64]) func butNotLong(timeout: Int64) {
        comeBack(reaching: strangers)
        let began = cluster.now.monotonic
        #expect(cluster.call(back, append("c") { $0.timeout = .milliseconds(timeout) }).isStored)
        #expect(cluster.now.monotonic - began < .milliseconds(600))
    }

    @Test func othersMayBeConnectedBeforeItStarts() throws {
        cluster.kill(back)
        writeElsewhere()
        cluster.restart(back, startsLast: true)
        cluster.settle()
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    @Test func anUpdateActsOnWhatWasWrittenBehindACut() throws {
        for owner in others { cluster.disconnect(member(back), member(owner)) }
        writeElsewhere()
        for owner in others { cluster.connect(member(back), member(owner)) }
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    @Test func orWhileItWasSuspect() throws {
        cluster.swallow { [back] _, from, to in from == back || to == back }
        writeElsewhere()
        cluster.pass(.seconds(5))
        // Anti-entropy does not tell it.
        cluster.swallow { message, _, _ in message.kind == .adverts }
        cluster.pass(.seconds(2))
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    @Test(arguments: [TimerName.deadlines, .exchange]) func orStoodStill(wokenBy timer: TimerName) throws {
        cluster.swallow { [back] _, _, to in to == back }
        writeElsewhere()
        cluster.settle()
        cluster.onSend = nil
        cluster[back].timers[timer] = cluster.now.monotonic
        cluster.late(timer, by: .seconds(2), at: back)
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    /// After a pause all seem silent who owed it an answer.
    @Test func ownersThatWereSilentAreAskedAllTheSame() throws {
        comeBack()
        cluster.swallow { [others, back] _, from, to in others.contains(from) && to == back }
        _ = cluster.ask(back, get("k", type: "redis"))
        cluster.pass(.milliseconds(60))
        _ = cluster.ask(back, get("k", type: "redis"))
        cluster.pass(.milliseconds(600))
        cluster.onSend = nil
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    /// Two fallbacks are there, but they append to nothing.
    @Test func whatNeedsAnOwnerWaitsForOne() {
        for owner in others + [back] { cluster.disconnect(member(strangers[0]), member(owner)) }
        let write = cluster.ask(strangers[0], append("b"))
        cluster.connect(member(strangers[0]), member(back))
        cluster.settle()
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test(arguments: 0 ... 12) func howeverLongAntiEntropyTakes(halfSeconds: Int) throws {
        cluster.swallow { message, _, _ in message.kind == .pull }
        comeBack()
        cluster.pass(.milliseconds(500) * Int64(halfSeconds))
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    @Test func whoLacksNothingReadsNothing() throws {
        comeBack()
        #expect(cluster.call(others[1], append("c")).isStored)
        cluster.pass(.seconds(5))
        #expect(cluster.call(back, append("d")).isStored)
        #expect(try text() == "abcd")
        #expect((1 ... 5).allSatisfy { readsFirst($0) == 0 })
    }

    @Test func norDoesWhoWaitsForNoMajority() {
        comeBack()
        #expect(cluster.call(back, append("c") { ($0.w, $0.dw) = (.one, .one) }).isStored)
        #expect(readsFirst(back) == 0)
    }

    /// Fallbacks stand in as early as they would have.
    @Test func whereOwnersAreSilentItIsTakenAllTheSame() {
        comeBack()
        cluster.swallow { [others] _, from, _ in others.contains(from) }
        let reply = cluster.call(back, append("c") { $0.timeout = .milliseconds(600) })
        #expect(reply.isStored && !reply.receipt.isRanked)
    }

    @Test func andWhereTheyGo() {
        comeBack()
        let write = cluster.ask(back, append("c"))
        for owner in others { cluster.kill(owner) }
        cluster.settle()
        #expect(cluster.reply(write)?.isStored == true && readsFirst(back) == 1)
    }

    @Test func aLargeObjectThatLacksNothingIsNotRead() throws {
        let hash = try LargeHash()
        hash.cluster.restart(hash.owners[0])
        hash.cluster.settle()
        for field in 1 ... 3 { hash.write(hash.renew(field)) }
        #expect(hash.cluster[hash.owners[0]].machine.counters.updatesCatchingUp == 0)
    }
}

// Owners miss writes without being away, too: they do not all learn a layout at once.
extension ComebackTests {
    private func decide(_ layout: Layout, at nodes: [Int]) {
        cluster.decidesByHand = true
        for node in nodes { cluster.decide(layout, at: node) }
        cluster.settle()
    }

    /// With each later version anti-entropy begins anew.
    @Test(arguments: 0 ... 6) func itHasRefusedAWriteOfTheOlderLayout(laterVersions: Int) throws {
        cluster.swallow { message, _, _ in message.kind == .layoutReply || message.kind == .pull }
        decide(cluster.layout.goingOn(), at: [back])
        writeElsewhere()
        decide(cluster.layout, at: others + strangers)
        for _ in 0 ..< laterVersions {
            cluster.pass(.seconds(1))
            decide(cluster.layout.goingOn(), at: Array(1 ... 5))
        }
        #expect(cluster.call(back, append("c")).isStored)
        #expect(try text() == "abc")
    }

    @Test func oneOfTheNewerLayoutWaitsThere() throws {
        cluster.swallow { message, _, _ in message.kind == .layoutReply }
        decide(cluster.layout.goingOn(), at: others)
        writeElsewhere()
        cluster.settle()
        let write = cluster.ask(back, append("c"))
        decide(cluster.layout, at: [back])
        #expect(cluster.reply(write)?.isStored == true)
        #expect(try text() == "abc")
    }

    @Test func itsSuccessorLacksWhatItLacked() throws {
        cluster.swallow { [back] message, _, to in message.isStore && to == back || message.kind == .adverts }
        writeElsewhere()
        let move = SlotMove(partition: cluster.layout.partition(for: append("").key), slot: 0, to: member(strangers[0]))
        decide(try cluster.layout.beginning([move], members: cluster.layout.members), at: others)
        cluster.pass(.seconds(5))
        decide(cluster.layout.finalising(), at: others)
        #expect(cluster.call(strangers[0], append("c")).receipt.coordinator == member(strangers[0]))
        #expect(try text() == "abc")
    }

    @Test func aNewLayoutAloneIsNoReasonToRead() {
        decide(cluster.layout.goingOn(), at: others)
        #expect(cluster.call(back, append("b")).isStored && readsFirst(back) == 0)
    }
}

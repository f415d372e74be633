// A large object is written often while an owner is away: few hints travel, and no write is refused for that.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import Testing

@Suite struct HintPacingTests {
    private let hash: LargeHash
    private var cluster: TestCluster { hash.cluster }
    private var hintsKept: Int { hash.strangers.reduce(0) { $0 + cluster[$1].machine.counters.hintsKept } }

    /// A pause has just begun.
    init() throws {
        hash = try LargeHash()
        cluster.kill(hash.owners[2])
        write(0)
        try #require(hintsKept == 1)
    }

    /// Returns how many fallbacks have counted.
    @discardableResult
    private func write(_ field: Int, _ choose: (inout RequestOptions) -> Void = { _ in }) -> Int {
        var request = update("k", RedisUnion.self, hash.renew(field), bucketType: "redis")
        choose(&request.options)
        let reply = cluster.call(hash.owners[0], request)
        #expect(reply.isStored, "\(reply.result)")
        cluster.settle()
        return reply.receipt.responders.count { $0.role == .fallback }
    }

    @Test(arguments: [false, true]) func oneHintBringsAllThatWasWrittenInAPause(stops: Bool) {
        for field in 1 ... 40 { write(field) }
        #expect(hintsKept == 1)
        let written = hash.replicas[0]
        if stops { cluster.feed(.stop, to: MemberNumber(UInt32(hash.owners[0]))) }
        cluster.pass(.milliseconds(200))
        #expect(hintsKept == 2)
        for node in hash.strangers { #expect(cluster[node].engine.statistics.waitingBytes == 0) }
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.restart(hash.owners[2])
        cluster.pass(.seconds(5))
        #expect(hash.replicas[2] == written)
    }

    @Test func whatIsSeldomWrittenHasItsHintAtOnce() {
        cluster.pass(.milliseconds(200))
        #expect(hintsKept == 1 && cluster[hash.owners[0]].timers[.hintPauses] == nil)
        write(1)
        #expect(hintsKept == 2)
    }

    @Test func soHasAWriteThatNeedsIt() {
        #expect(write(1) { $0.w = .all } == 1)
        #expect(cluster[hash.owners[0]].machine.counters.hintsPutOff == 0)
    }

    @Test func orCouldNotWaitForIt() {
        hash.deaf = hash.owners[1]
        #expect(write(1) { $0.timeout = .milliseconds(100) } == 1)
    }

    /// Others reach it, so it is not suspected.
    @Test(arguments: [false, true]) func anOwnerThatIsSilentIsSoonNotWaitedFor(byReads: Bool) throws {
        let link = Set(hash.owners.prefix(2))
        cluster.swallow { _, from, to in [from, to] == link }
        func waits() throws -> Bool {
            let began = cluster.now.monotonic
            for field in 1 ... 2 { if byReads { _ = try hash.read(field, at: hash.owners[0]) } else { write(field) } }
            return cluster.now.monotonic - began > .milliseconds(100)
        }
        #expect(try waits())
        cluster.pass(ReplicationSettings().hintAfter)
        #expect(try !waits())
    }

    /// It is back, and not yet known to be well. Both are behind, and neither has acknowledged the write.
    @Test(arguments: [false, true]) func anOwnerAndItsHintMakeNoQuorum(refuses: Bool) throws {
        let (away, others) = (hash.owners[2], hash.owners.prefix(2))
        cluster.restart(away)
        cluster.settle()
        cluster.swallow { _, from, to in from == away || to == away }
        func isSuspect() -> Bool {
            (hash.strangers + others).allSatisfy { node in
                cluster.status(node).peers.first { Int($0.member.rawValue) == away }?.state == .suspect
            }
        }
        for _ in 0 ..< 300 where !isSuspect() { cluster.pass(.milliseconds(100)) }
        try #require(isSuspect())
        for field in 1 ... 2 { write(field) }
        try #require(cluster[hash.owners[0]].machine.counters.hintsPutOff > 0)
        cluster.swallow { message, from, _ in message.kind == .fetchReply ? from != away : from == away }
        if refuses { cluster[away].engine.corrupt.insert(key("k", type: "redis").bytes) }
        let reads = hash.strangers.map { cluster.ask($0, get("k", type: "redis")) }
        cluster.settle()
        for read in reads { #expect(cluster.reply(read)?.receipt == nil) }
        #expect(hash.strangers.allSatisfy { cluster[$0].machine.counters.fetches == 0 })
    }

    @Test func itIsSentWhenTheOwnDiskFails() {
        cluster[hash.owners[0]].engine.barrierFailure = .io("told so")
        #expect(write(1) == 1)
    }

    @Test func orHangs() {
        cluster[hash.owners[0]].diskHangs = true
        #expect(write(1) == 1)
    }
}

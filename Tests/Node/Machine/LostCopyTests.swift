// An owner acknowledges a write, loses it, and is restored by others whom the write has not reached yet. A write that is answered
// after that must still be at as many owners as it has counted.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct LostCopyTests {
    /// Holds back the writes that one node sends to others, until the test lets them arrive.
    private final class LateStores {
        private let cluster: TestCluster
        private let sender: Int
        private var newest: [Int: Message] = [:]

        init(from sender: Int, in cluster: TestCluster) {
            (self.sender, self.cluster) = (sender, cluster)
            cluster.swallow { [unowned self] message, from, to in
                guard case .store(let store) = message, store.exchange != 0, from == sender else { return false }
                newest[to] = message
                return true
            }
        }

        func arrive(at receiver: Int) throws {
            cluster.deliver(try #require(newest[receiver]), from: sender, to: receiver)
        }

        /// What is sent from now on is not held back.
        func end() { cluster.onSend = nil }
    }

    private func putAtTwoOwners(_ value: String) -> ClientRequest {
        put("k", value) {
            $0.pw = .count(2)
            $0.timeout = .seconds(60)
        }
    }

    private func owners(with value: String, in cluster: TestCluster) -> Int {
        cluster.owners("k").count { cluster.held($0, "k")?.values.contains(value) == true }
    }

    private func loseRecord(at owner: Int, in cluster: TestCluster) throws {
        cluster[owner].engine.corrupt = [key("k").bytes]
        _ = cluster.call(owner, get("k") { $0.r = .all })
        cluster.settle()
        try #require(cluster.held(owner, "k")?.values == ["a"])
    }

    private func loseDisk(at owner: Int, in cluster: TestCluster) throws {
        cluster.restart(owner, wiped: true)
        cluster.settle()
        try #require(cluster.held(owner, "k")?.values == ["a"])
    }

    /// Seed 1182407892382.
    @Test(arguments: [false, true]) func aCoordinatorDoesNotCountItsLostCopy(diskIsLate: Bool) throws {
        let cluster = try TestCluster()
        _ = cluster.call(1, put("k", "a") { $0.w = .all })
        let late = LateStores(from: 1, in: cluster)
        cluster[1].diskHangs = diskIsLate
        let write = cluster.ask(1, putAtTwoOwners("b"))
        cluster.settle()
        try loseRecord(at: 1, in: cluster)
        cluster[1].diskHangs = false

        try late.arrive(at: 2)
        #expect(cluster.reply(write) == nil, "one replica has it")
        try late.arrive(at: 3)
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test func norDoesItUnderTheNextLayout() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        _ = cluster.call(handover.second, put("k", "a") { $0.w = .all })
        let late = LateStores(from: handover.second, in: cluster)
        let write = cluster.ask(handover.second, putAtTwoOwners("b"))
        cluster.settle()
        try loseRecord(at: handover.second, in: cluster)
        try handover.begin()

        try late.arrive(at: handover.third)
        #expect(cluster.reply(write) == nil, "one replica has it")
        try late.arrive(at: handover.owner)
        try late.arrive(at: handover.successor)
        #expect(cluster.reply(write)?.isStored == true)
    }

    @Test func aFallbackCountsNoOwnerThatWasRestoredWithoutItsWrite() throws {
        let cluster = try TestCluster(nodes: 5)
        let (owners, fallback) = (cluster.owners("k"), cluster.stranger(to: "k"))
        _ = cluster.call(fallback, put("k", "a") { $0.w = .all })
        let write = try mintAsFallback(putAtTwoOwners("b"), at: fallback, in: cluster)

        try write.late.arrive(at: owners[0])
        try loseDisk(at: owners[0], in: cluster)
        write.late.end()
        try write.late.arrive(at: owners[1])
        #expect(cluster.reply(write.token)?.isStored == true)
        #expect(self.owners(with: "b", in: cluster) >= 2)
    }

    /// Its hint is no copy under the new layout, so it cannot begin anew there.
    @Test func aFallbackThatCannotAskAgainDoesNotKnowTheOutcome() throws {
        let handover = try Handover()
        let (cluster, fallback) = (handover.cluster, handover.successor)
        let write = try mintAsFallback(putAtTwoOwners("b"), at: fallback, in: cluster)
        var answers: [(message: Message, from: Int)] = []
        cluster.swallow { message, from, _ in
            guard case .storeReply = message else { return false }
            answers.append((message, from))
            return true
        }
        try write.late.arrive(at: handover.second)
        try write.late.arrive(at: handover.third)
        write.late.end()
        try handover.begin()

        for answer in answers { cluster.deliver(answer.message, from: answer.from, to: fallback) }
        #expect(cluster.reply(write.token)?.failure?.outcome == .unknown)
    }

    @Test func aFormerOwnerCountsNoneEither() throws {
        let handover = try Handover()
        let cluster = handover.cluster
        _ = cluster.call(handover.owner, put("k", "a") { $0.w = .all })
        try handover.begin()
        cluster.pass(.seconds(3))
        let late = LateStores(from: handover.owner, in: cluster)
        let write = cluster.ask(handover.owner, putAtTwoOwners("b"))
        handover.finalise(at: handover.owner)

        try late.arrive(at: handover.second)
        try loseRecord(at: handover.second, in: cluster)
        late.end()
        try late.arrive(at: handover.third)
        #expect(cluster.reply(write)?.isStored == true)
        #expect(owners(with: "b", in: cluster) >= 2)
    }

    /// The write cannot be passed on to any owner, though they are connected.
    private func mintAsFallback(
        _ request: ClientRequest, at fallback: Int, in cluster: TestCluster
    ) throws -> (token: UInt64, late: LateStores) {
        let late = LateStores(from: fallback, in: cluster)
        let sends = try #require(cluster.onSend)
        var unsent: [Input] = []
        cluster.onSend = { message, from, to in
            guard case .request = message else { return sends(message, from, to) }
            unsent.append(.unsent(message, to: to))
            return false
        }
        let token = cluster.ask(fallback, request)
        while let input = unsent.popLast() { cluster.feed(input, to: cluster[fallback].member) }
        cluster.settle()
        try #require(cluster[fallback].machine.counters.fallbackWrites == 1)
        return (token, late)
    }
}

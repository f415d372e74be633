// The replica alone, over a toy engine.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import Testing

@Suite struct ReplicaTests {
    private let peer = Bench.peers[0]
    private let bench: Bench
    private let local: ReplicaBench

    init() throws {
        bench = try Bench()
        local = ReplicaBench(bench)
    }

    private func fetch(_ name: String, id: UInt64 = 1, digest: UInt64? = nil, lateness: TimeSpan = .zero)
        -> ReplicaInput
    {
        let fetch = Fetch(
            exchange: id, epoch: bench.epoch, group: bench.group(name), key: key(name), digest: digest,
            timeLeft: .seconds(1))
        return .fetch(fetch, from: peer, lateness: lateness)
    }

    private func fetchReplies() -> [FetchReply] {
        bench.takeEffects().messages(to: peer).compactMap { if case .fetchReply(let reply) = $0 { reply } else { nil } }
    }

    private func storeReplies() -> [StoreReply] {
        bench.takeEffects().messages(to: peer).compactMap { if case .storeReply(let reply) = $0 { reply } else { nil } }
    }

    @Test func theStoresOfATickAreAcknowledgedTogetherAfterTheirBarrier() {
        local.tell(.store(local.write("a", id: 1).store, from: peer), .store(local.write("b", id: 2).store, from: peer))
        #expect(storeReplies().isEmpty && bench.diskWork.count == 1)
        local.finishDiskWork()
        #expect(
            storeReplies() == [StoreReply(exchange: 1, epoch: bench.epoch, status: .stored(durable: true), others: [2])]
        )
    }

    @Test func aFailedBarrierRefusesItsStores() {
        local.engine.barrierFailure = .io("told so")
        local.tell(.store(local.write("a").store, from: peer))
        local.finishDiskWork()
        #expect(storeReplies().map(\.status) == [.refused(.ioError)])
    }

    @Test func equalDigestsAreConfirmedInOneReply() {
        let (a, b) = (local.hold("a"), local.hold("b"))
        local.tell(
            fetch("a", id: 1, digest: a.digest), fetch("b", id: 2, digest: ~b.digest),
            fetch("b", id: 3, digest: b.digest),
            fetch("none", id: 4))
        let replies = fetchReplies()
        #expect(replies.map(\.status) == [.object(b.encoded()), .same, .absent])
        #expect(replies.map { [$0.exchange] + $0.others } == [[2], [1, 3], [4]])
    }

    @Test func aFetchThatHasTimedOutIsRefused() {
        local.hold("a")
        local.tell(fetch("a", lateness: .seconds(1)))
        #expect(fetchReplies().map(\.status) == [.refused(.overloaded)])
    }

    @Test func aLostRecordIsReportedAndNeverTakenForAbsent() {
        local.hold("a")
        let identity = local.replica.store.minter.identity
        local.engine.corrupt = [key("a").bytes]
        local.tell(fetch("a"))
        let replies = fetchReplies()
        #expect(replies.map(\.status) == [.refused(.corrupt)] && replies.map(\.hasLosses) == [true])
        #expect(local.takeEvents().contains { if case .recordLost(key("a")) = $0 { true } else { false } })
        #expect(local.replica.store.minter.identity != identity)
    }

    @Test func aStoreThatWasLostIsNotReadUntilItIsRebuilt() {
        local.hold("a")
        local.tell(.storeWasLost, fetch("a"))
        #expect(local.takeEvents().contains { if case .serviceChanged(.rebuilding) = $0 { true } else { false } })
        #expect(fetchReplies().map(\.status) == [.refused(.notInSync)])
    }
}

// The coordinator alone, above a replica. The tests play the peers.

import CoterieCausality
import CoterieControl
import CoterieCoordinator
import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import Testing

@Suite struct CoordinatorTests {
    private let bench: Bench
    private let local: ReplicaBench
    private let coordinator: Coordinator

    init() throws {
        bench = try Bench()
        local = ReplicaBench(bench)
        coordinator = Coordinator(bench.view, local.replica)
    }

    /// One tick with these inputs. Returns its effects.
    private func tell(_ inputs: CoordinatorInput...) -> [Effect] {
        for input in inputs + [.resumeRequests, .flush] { bench.run { coordinator.handle(input, $0, &$1) } }
        return bench.takeEffects()
    }

    private func ask(_ request: ClientRequest) -> CoordinatorInput { .request(ReplyToken(rawValue: 1), request) }

    /// The request id of the first store or fetch.
    private func id(in effects: [Effect]) throws -> UInt64 {
        let ids: [UInt64] = Bench.peers.flatMap(effects.messages).compactMap {
            switch $0 {
            case .store(let store): store.exchange
            case .fetch(let fetch): fetch.exchange
            default: nil
            }
        }
        return try #require(ids.first)
    }

    @Test func oneWriteLeavesAsAStoreAndSeveralAsABatch() {
        let one = tell(ask(put("a", "v")))
        let several = tell(ask(put("b", "v")), ask(put("c", "v")))
        for peer in Bench.peers {
            #expect(one.messages(to: peer).map(\.kind) == [.store])
            #expect(several.messages(to: peer).map(\.kind) == [.storeBatch])
            #expect(several.messages(to: peer).flatMap(\.parts).count == 2)
        }
    }

    @Test func aWriteIsAnsweredWhenTwoDifferentOwnersHaveIt() throws {
        let id = try id(in: tell(ask(put("a", "v"))))
        let stored = Message.storeReply(StoreReply(exchange: id, epoch: bench.epoch, status: .stored(durable: true)))
        #expect(tell(.message(stored, from: Bench.peers[0]), .message(stored, from: Bench.peers[0])).replies.isEmpty)
        let replies = tell(.acknowledged(Exchanges(id), .durable)).replies
        #expect(replies.map(\.isStored) == [true] && replies.map(\.receipt.metDurable) == [2])
    }

    @Test func aWriteThatTimesOutReportsTheSilentOwners() throws {
        let id = try id(in: tell(ask(put("a", "v") { ($0.timeout, $0.sloppy) = (.seconds(1), false) })))
        #expect(tell(.acknowledged(Exchanges(id), .durable)).replies.isEmpty)
        bench.pass(.milliseconds(1_010))
        let failures = tell(.timer(.deadlines)).replies.map(\.failure)
        #expect(failures.map(\.?.code) == [.timeout] && failures.map(\.?.outcome) == [.unknown])
        let silent = coordinator.events.take().flatMap {
            if case .timedOut(let members) = $0 { members } else { [MemberNumber]() }
        }
        #expect(silent.sorted() == Bench.peers && coordinator.underWay == 0)
    }

    @Test func aReadSendsItsDigestAndReportsTheStaleOwner() throws {
        let object = local.hold("a")
        let effects = tell(ask(get("a") { $0.r = .all }))
        let digests = effects.messages(to: Bench.peers[0]).map {
            if case .fetch(let fetch) = $0 { fetch.digest } else { nil as UInt64? }
        }
        #expect(digests == [object.digest])
        let id = try id(in: effects)
        func answer(_ status: FetchReply.Status, by place: Int) -> CoordinatorInput {
            .message(
                .fetchReply(FetchReply(exchange: id, epoch: bench.epoch, round: 1, status: status)),
                from: Bench.peers[place])
        }
        #expect(tell(answer(.same, by: 0), answer(.absent, by: 1)).replies.map(\.values) == [["v"]])
        let reads = coordinator.events.take().compactMap {
            if case .readEnded(_, .repair, let read) = $0 { read } else { nil }
        }
        #expect(reads.map(\.stale) == [[Bench.peers[1]]] && reads.map(\.merged) == [object])
    }

    @Test(arguments: [false, true]) func aBatchThatDidNotLeaveFailsEachOfItsRequests(isWrite: Bool) throws {
        func request(_ name: String) -> CoordinatorInput {
            ask(isWrite ? put(name, "v") { $0.w = .all } : get(name) { $0.r = .all })
        }
        let batch = try #require(tell(request("a"), request("b")).messages(to: Bench.peers[0]).first)
        let codes = tell(.unsent(batch, to: Bench.peers[0])).replies.map(\.failure?.code)
        #expect(codes == [.insufficientReplicas, .insufficientReplicas])
    }
}

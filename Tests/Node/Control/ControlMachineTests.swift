// The control machine alone, over a fake store.

import CoterieControl
import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@Suite struct ControlMachineTests {
    private let peer = Bench.peers[0]

    @Test(arguments: [nil, StorageFailure.io("told so")])
    func aChangeOfPropertiesIsAnsweredAfterItsBarrier(failure: StorageFailure?) throws {
        let bench = try Bench()
        bench.tell(.setProperties(ReplyToken(rawValue: 1), change))
        bench.completeBarriers()
        bench.answerExchanges(bench.takeEffects())
        let effects = bench.takeEffects()
        #expect(Bench.peers.allSatisfy { effects.messages(to: $0).map(\.kind) == [.properties, .settingsExchange] })
        bench.answerExchanges(effects)
        #expect(effects.replies.isEmpty && bench.takeEffects().replies.isEmpty)
        bench.completeBarriers(failure)
        #expect(bench.takeEffects().replies.map(\.failure?.outcome) == [failure == nil ? nil : .unknown])
    }

    @Test func aChangeThatTheStoreRefusesIsNeitherPublishedNorSent() throws {
        let bench = try Bench()
        bench.tell(.setProperties(ReplyToken(rawValue: 1), change))
        bench.completeBarriers()
        bench.controlStore.refusal = .diskFull("told so")
        bench.answerExchanges(bench.takeEffects())
        let effects = bench.takeEffects()
        #expect(effects.replies.map(\.failure?.code) == [.readOnly] && effects.messages(to: peer).isEmpty)
        #expect(bench.view.properties[change.bucket] == nil)
    }

    @Test func aVoterAnswersOnlyOnceTheChangeIsDurable() throws {
        let bench = try Bench()
        let update = PropertiesUpdate(bucket: change.bucket, patch: change.patch, stamp: .init(time: 7, author: peer))
        var exchange = SettingsExchange(id: 5, isAnswer: false, bucket: change.bucket, properties: [update])
        bench.controlStore.refusal = .diskFull("told so")
        bench.tell(.message(.settingsExchange(exchange), from: peer))
        bench.completeBarriers()
        bench.controlStore.refusal = nil
        bench.tell(.message(.settingsExchange(exchange), from: peer))
        #expect(bench.takeEffects().messages(to: peer).isEmpty)
        #expect(bench.controlStore.metadata(MetadataName.properties) != nil)
        bench.completeBarriers()
        exchange.isAnswer = true
        #expect(bench.takeEffects().messages(to: peer) == [.settingsExchange(exchange)])
    }

    private var change: PropertiesChange {
        PropertiesChange(
            bucket: key("k").prefixes.bucket, patch: PropertiesPatch(replacingAllWith: BucketProperties(w: .all)))
    }

    @Test func aMemberWithAnotherStoreIsToldThatItWasKnown() throws {
        let bench = try Bench()
        for (store, knownBefore) in [(7, false), (7, false), (8, true)] as [(UInt64, Bool)] {
            bench.tell(.message(.introduce(Introduce(epoch: bench.epoch, store: store)), from: peer))
            #expect(bench.takeEffects().messages(to: peer).isEmpty, "the answer waits for the barrier")
            bench.completeBarriers()
            let answers = bench.takeEffects().messages(to: peer).compactMap {
                if case .introduceReply(let reply) = $0 { reply.knownBefore } else { nil }
            }
            #expect(answers == [knownBefore])
        }
    }

    @Test(arguments: [false, true]) func theAnswersToAnIntroductionTellWhetherTheStoreIsNew(knownBefore: Bool) throws {
        let bench = try Bench(service: .introducing)
        for (member, isKnown) in zip(Bench.peers, [false, knownBefore]) {
            #expect(bench.control.events.isEmpty)
            let reply = IntroduceReply(epoch: bench.epoch, knownBefore: isKnown, known: [])
            bench.tell(.message(.introduceReply(reply), from: member))
        }
        let events = bench.control.events.take()
        #expect(events.contains { if case .storeWasLost = $0 { true } else { false } } == knownBefore)
        #expect(events.contains { if case .storeIsNew = $0 { true } else { false } } == !knownBefore)
    }

    @Test func aRequestUnderANewerLayoutWaitsUntilThatIsDurableAndAdopted() throws {
        let bench = try Bench()
        let older = bench.view.layout
        let newer = try older.changing(bucketTypes: older.bucketTypes + [BucketType(name: "new", n: 3, kind: .lww)])
        let fetch = Message.fetch(
            Fetch(
                exchange: 1, epoch: newer.epoch, group: bench.group("k"), key: key("k"), digest: nil,
                timeLeft: .seconds(1)))
        var isAdmitted = true
        bench.run { isAdmitted = bench.control.admit(fetch, from: peer, $0, &$1) }
        #expect(!isAdmitted && bench.takeEffects().messages(to: peer).map(\.kind) == [.layoutRequest])

        func durableLayouts() -> [Layout] {
            bench.control.events.take().compactMap { if case .layoutIsDurable(let layout) = $0 { layout } else { nil } }
        }
        bench.tell(.message(.layoutReply(LayoutReply(layout: newer.encoded())), from: peer))
        #expect(durableLayouts().isEmpty)
        bench.completeBarriers()
        #expect(durableLayouts() == [newer] && bench.view.layout == older)
        bench.tell(.adopt(newer))
        #expect(bench.view.layout == newer && bench.control.takeEarlyMessages().map(\.message) == [fetch])
    }

    @Test func aStoppingNodeRefusesOperators() throws {
        let bench = try Bench()
        bench.tell(.stop)
        bench.tell(.setProperties(ReplyToken(rawValue: 1), change))
        #expect(bench.takeEffects().replies.map(\.failure?.code) == [.shuttingDown])
    }
}

extension Bench {
    fileprivate func tell(_ input: ControlInput) { run { control.handle(input, $0, &$1) } }

    fileprivate func answerExchanges(_ effects: [Effect]) {
        for peer in Self.peers {
            for case .settingsExchange(var exchange) in effects.messages(to: peer) {
                exchange.isAnswer = true
                tell(.message(.settingsExchange(exchange), from: peer))
            }
        }
    }

    fileprivate func completeBarriers(_ failure: StorageFailure? = nil) {
        while !controlStore.barriers.isEmpty { tell(.durable(controlStore.barriers.removeFirst(), failure)) }
    }
}

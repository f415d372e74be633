// The repair machine alone, above a replica. The tests play the peers and the coordinator.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieRepair
import CoterieReplica
import CoterieRing
import CoterieWire
import Testing

@Suite struct RepairMachineTests {
    private let peer = Bench.peers[0]
    private let bench: Bench
    private let local: ReplicaBench
    private let repair: RepairMachine

    init() throws {
        bench = try Bench()
        local = ReplicaBench(bench)
        repair = RepairMachine(bench.view, local.replica)
        tell(.start)
    }

    /// Returns the effects of these inputs.
    @discardableResult
    private func tell(_ inputs: RepairInput...) -> [Effect] {
        for input in inputs { bench.run { repair.handle(input, $0, &$1) } }
        return bench.takeEffects()
    }

    private func tick() -> [Effect] {
        bench.pass(bench.view.node.settings.exchangeInterval)
        return tell(.tick, .timer(.reclaim))
    }

    private func requestedReads() -> [OwnersReadPurpose] {
        repair.events.take().compactMap {
            if case .readAllOwners(_, key("a"), let purpose) = $0 { purpose } else { nil }
        }
    }

    @Test func onlyDurableEventsAreAdvertised() {
        func advertised() -> [PartitionClock] {
            tick().messages(to: peer).flatMap {
                if case .adverts(let sent) = $0 { sent.adverts.map(\.clock) } else { [PartitionClock]() }
            }
        }
        let (store, object) = local.write("a")
        local.tell(.store(store, from: peer))
        #expect(!advertised().contains { $0.contains(object.siblings[0].dot) })
        local.finishDiskWork()
        #expect(advertised().map { $0.contains(object.siblings[0].dot) } == [true])
    }

    @Test func anEventIsPulledWhenItIsStillMissingAtTheSecondTick() {
        var clock = PartitionClock()
        clock.add(local.write("a").object.siblings[0].dot)
        let adverts = Adverts(epoch: bench.epoch, number: 1, adverts: [.init(group: bench.group("a"), clock: clock)])
        tell(.message(.adverts(adverts), from: peer))
        #expect((0 ..< 2).map { _ in tick().messages(to: peer).count { $0.kind == .pull } } == [0, 1])
    }

    @Test func aPullIsOfferedWhatItsSenderLacks() {
        local.hold("a")
        func offered(to handled: PartitionClock) -> [[ObjectKey]] {
            bench.pass(.seconds(1))
            let pull = Pull(
                exchange: 1, epoch: bench.epoch, group: bench.group("a"), handled: handled, wanted: [],
                maxBytes: 1 << 16)
            return tell(.message(.pull(pull), from: Bench.peers[1])).messages(to: Bench.peers[1]).compactMap {
                guard case .offer(let offer) = $0, case .batch(let objects, _, _) = offer.status else { return nil }
                return objects.map(\.key)
            }
        }
        #expect(offered(to: PartitionClock()) == [[key("a")]])
        #expect(offered(to: local.replica.store.clocks.clock(of: bench.group("a"))) == [[]])
    }

    @Test(arguments: [true, false]) func aStaleOwnerIsRepairedOnlyUnderTheLayoutOfTheRead(isSameLayout: Bool) {
        let object = local.hold("a")
        var read = FinishedRead(
            group: bench.group("a"), key: key("a"), epoch: isSameLayout ? bench.epoch : Epoch(0), merged: object,
            round: 1)
        read.stale = [peer]
        let effects = tell(.readEnded(key("a"), .repair, read))
        let sent = effects.messages(to: peer).compactMap {
            if case .store(let store) = $0 { store.object } else { nil }
        }
        #expect(sent == (isSameLayout ? [object.encoded()] : []) && effects.messages(to: Bench.peers[1]).isEmpty)
    }

    @Test func aLostRecordIsReadAtAllOwnersAndRestored() {
        let object = local.hold("a")
        local.lose("a")
        tell(.replica(.recordLost(key("a"))))
        _ = tick()
        #expect(requestedReads() == [.restoring])
        var read = FinishedRead(group: bench.group("a"), key: key("a"), epoch: bench.epoch, merged: object, round: 1)
        (read.stale, read.lossesBefore, read.hasAllOtherOwners) = ([MemberNumber(1)], 1, true)
        tell(.readEnded(key("a"), .restoring, read))
        #expect(local.replica.store.lost.count == 0 && local.engine.corrupt.isEmpty)
    }

    @Test func nothingIsWrittenOffWhileAnOwnerIsSilent() {
        local.hold("a")
        local.lose("a")
        let token = ReplyToken(rawValue: 1)
        tell(.writeOff(token, key("a")))
        #expect(requestedReads() == [.writeOff(token)])
        var read = FinishedRead(
            group: bench.group("a"), key: key("a"), epoch: bench.epoch, merged: CausalObject(), round: 1)
        (read.silent, read.lossesBefore) = ([peer], 1)
        #expect(
            tell(.readEnded(key("a"), .writeOff(token), read)).replies.map(\.failure?.code) == [.insufficientReplicas])
        #expect(local.replica.store.lost.contains(key("a")))
    }
}

// The objects of an ended request serve a later one, which must find nothing of the first.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieWire
import NIOCore
import Testing

@testable import CoterieCoordinator

@Suite struct ReuseTests {
    private let owners = (1 ... 3).map { MemberNumber($0) }
    private let fallback = MemberNumber(4)
    private let key = ObjectKey(type: "default", bucket: "b", key: "k")
    /// One buffer, because a dump shows its address.
    private let value = ByteBuffer(string: "v")
    private let asked = AskedQuorum(n: 3, quorum: 2)

    private func object(by owner: Int) -> CausalObject {
        var object = CausalObject()
        let dot = Dot(ReplicaID(member: owners[owner], incarnation: Incarnation(nonce: 7)), 1)
        object.write(dot: dot, payload: value, observed: VersionVector())
        return object
    }

    private var plan: RequestPlan {
        let options = ResolvedOptions(
            asked: asked, notfoundOK: true, basicQuorum: false, sloppy: true, returnBody: false, head: false,
            timeout: .seconds(1))
        return RequestPlan(
            group: Group(partition: PartitionIndex(1), n: 3), owners: owners, underWay: nil, fallbacks: [fallback],
            options: options, epoch: Epoch(1), ownPlace: 0)
    }

    /// Every stored property, also the private ones.
    private func state(of coordination: Coordination) -> String {
        var text = ""
        dump(coordination, to: &text)
        return text
    }

    private func begin(_ coordination: Coordination) {
        let request = ClientRequest(key: key, operation: .delete(context: nil, condition: nil))
        let start = Instant(nanoseconds: 1)
        coordination.begin(request, for: .none, .siblings, started: start, deadline: start + .seconds(1))
        coordination.read.begin(
            owners: owners, quorum: ReadQuorum(asked: asked, notfoundOK: true, basicQuorum: false), isSloppy: true)
        coordination.write.begin(
            AppliedWrite(object(by: 0), nil, encoded: ByteBuffer()), plan, round: 1, observed: VersionVector())
    }

    private func use(_ read: ReadMachine) {
        read.build(on: LastReads.State(object: object(by: 2), digest: 5))
        read.leaveOut(2)
        read.note(handled: object(by: 0).context, by: owners[0])
        read.own(.object(object(by: 0)), digest: nil, round: 3, at: 0, rule: .siblings)
        read.add(.failed(.corrupt), from: owners[1], rule: .siblings)
        _ = read.askLeftOut()
        read.add(.same, from: owners[2], rule: .siblings)
        _ = read.nextFallback(of: [fallback]) { _ in true }
        read.askItself(MemberNumber(5))
        read.decide()
        if let projection = Projection(onto: []) { read.project(onto: projection) }
        (read.staysInZone, read.missing, read.wait) = (true, 1, .forAnyBatch)
        (read.isHedgePutOff, read.lossesBefore, read.hasIntactOwner) = (true, 1, true)
    }

    private func use(_ write: WriteMachine) {
        write.add(.stored, from: owners[1])
        write.ownCopyIsLost(by: owners[0])
        _ = write.standIn(for: owners[2], of: [fallback]) { _ in true }
        write.putOffHint(at: 1)
        (write.eventAlone, write.awaitsWhole, write.isAskedAgain, write.countedOn) = (ByteBuffer(), true, true, 3)
        (write.awaitedForHosts, write.late) = ([fallback], [fallback])
    }

    @Test func aClearedRequestIsAsNew() {
        let (new, used) = (Coordination(plan: plan), Coordination(plan: plan))
        begin(used)
        use(used.read)
        use(used.write)
        let instant = Instant(nanoseconds: 9)
        (used.phase, used.turn, used.answer, used.lingeringBytes) = (
            .writing, .waiting(willHold: true), ByteBuffer(), 1
        )
        (used.ranking.stage, used.preparation.hasFetched) = (.mustRead, true)
        (used.isFallback, used.isInDoubt, used.isExpiry, used.isAwaitingRoom) = (true, true, true, true)
        (used.lookAt, used.parkedUntil, used.asked, used.isAnswered) = (instant, instant, instant, true)
        used.clear()
        begin(used)
        begin(new)
        #expect(state(of: used) == state(of: new))
    }
}

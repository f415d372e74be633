// Local quorums of one zone and layout have an owner in common, and their receipts name that zone truthfully.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@Suite struct LocalQuorumTests {
    /// Member 1 alone acknowledges a write in the zone "a", and a later read finds nothing.
    private func missedWrite(_ changeRead: (inout Receipt) -> Void = { _ in }) -> History {
        var history = History()
        let key = ObjectKey(type: "default", bucket: "b", key: "k")
        var asked = Asked(quorum: .localQuorum)
        asked.notfoundOK = true
        var (written, read) = (Situation.receipt(a, [1], isWrite: true), Situation.receipt(a, [1], isWrite: false))
        written.zone = Receipt.Zone(name: "a", owners: 1, met: 1)
        (written.written, read.zone, read.responders[0].answer) = (Dot(a, 1), written.zone, .notFound)
        changeRead(&read)
        let put = history.call(
            .put(ValueID(1)), key: key, by: ProcessNumber(1), asked: asked, at: Instant(nanoseconds: 1))
        history.complete(
            put, .ok, reply: Reply(context: vector(Dot(a, 1))), receipt: written, at: Instant(nanoseconds: 2))
        let get = history.call(.get, key: key, by: ProcessNumber(2), asked: asked, at: Instant(nanoseconds: 3))
        history.complete(get, .ok, reply: shows([], vector()), receipt: read, at: Instant(nanoseconds: 4))
        return history
    }

    @Test func aReadMustSeeTheWritesOfItsOwnZoneAndLayoutOnly() {
        let judge = Judge(checkers: [.regularity])
        #expect(judge.judge(missedWrite()).map(\.records.count) == [2])
        let others = [
            missedWrite { $0.zone?.name = "b" }, missedWrite { $0.epoch = Epoch(2) }, missedWrite { $0.zone = nil },
        ]
        for history in others { #expect(judge.judge(history).isEmpty) }
    }

    @Test func eachLieAboutTheZoneIsFound() {
        var cluster = KnownCluster { _, _ in [1, 2, 3].map { MemberNumber($0) } }
        cluster.zone = { member, _ in member == MemberNumber(1) ? "a" : "b" }
        let judge = Judge(checkers: [.receipts], cluster: cluster)
        #expect(judge.judge(missedWrite()).isEmpty)
        #expect(judge.judge(missedWrite { $0.responders[0].member = MemberNumber(2) }).count == 1)
        #expect(judge.judge(missedWrite { $0.zone?.met = 0 }).count == 1)
        #expect(judge.judge(missedWrite { $0.zone?.owners = 0 }).count == 2)
    }
}

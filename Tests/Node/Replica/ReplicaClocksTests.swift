// Which handled events the clocks take for durable.

import CoterieCausality
import CoterieNodeTestSupport
import CoteriePrimitives
import Testing

@testable import CoterieReplica

@Suite struct ReplicaClocksTests {
    /// Seed 890022583.
    @Test func anEventThatWasLostBeforeItWasDurableIsDurableOnlyWithTheRecordThatBringsItBack() {
        let (clocks, group) = (ReplicaClocks(), Group(partition: PartitionIndex(0), n: 2))
        let dots = (1 ... 3).map { Dot(ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 7)), $0) }
        for (dot, name) in zip(dots, ["a", "lost", "b"]) { clocks.handle([dot], of: key(name).bytes, in: group) }
        let barrier = clocks.journalEnd
        clocks.takeBack(key("lost").bytes, notIn: CausalObject(), in: group)
        #expect(clocks.unhandled(dots, in: group) == [dots[1]])

        clocks.handle([dots[1]], of: key("lost").bytes, in: group)
        clocks.isDurable(upTo: barrier)
        #expect(dots.map(clocks[group].durable.contains) == [true, false, true])
        clocks.isDurable(upTo: clocks.journalEnd)
        #expect(dots.allSatisfy(clocks[group].durable.contains) && !clocks.hasJournal)
    }
}

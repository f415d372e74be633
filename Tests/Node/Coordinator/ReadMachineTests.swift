// What a read makes of the answers of replicas, by itself.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieWire
import Testing

@testable import CoterieCoordinator

@Suite struct ReadMachineTests {
    private let owners = [MemberNumber(1), MemberNumber(2), MemberNumber(3)]

    /// An owner vouches for what its own object holds or has seen deleted. (Seed 675484112182: the connection was lost, its answer came
    /// all the same, and an older object was taken to meet the session's floor.)
    @Test func whatALateAnswerHasHandledMeetsNoFloor() {
        let quorum = ReadQuorum(asked: AskedQuorum(n: 3, quorum: 1), notfoundOK: true, basicQuorum: false)
        let machine = ReadMachine()
        machine.begin(owners: owners, quorum: quorum)
        let floor = VersionVector([Dot(ReplicaID(member: owners[1], incarnation: Incarnation(nonce: 7)), 1)])
        machine.add(.failed(.insufficientReplicas), from: owners[1], rule: .siblings)
        machine.note(handled: floor, by: owners[1])
        #expect(!machine.meets(floor))
        machine.note(handled: floor, by: owners[2])
        #expect(machine.meets(floor))
    }
}

// A slot that is being handed over counts when its owner and its successor both have a write (INV 18): so a quorum that was
// acknowledged before, during or after the handover meets every later one, and no more than W slots are ever needed.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The slot of a request's group that is under way, and what one of the two has answered.
struct SlotInHandover: Equatable {
    /// The owner's place in the preference list.
    let place: Int
    let successor: MemberNumber
    private var first: (member: MemberNumber, answer: Responder.Answer)?

    init(place: Int, successor: MemberNumber) {
        self.place = place
        self.successor = successor
    }

    /// The slot's answer; nil while the other one's is missing. One that has failed decides it at once.
    mutating func add(_ answer: Responder.Answer, from member: MemberNumber) -> Responder.Answer? {
        if answer == .failed { return .failed }
        guard let first else {
            self.first = (member, answer)
            return nil
        }
        if first.member == member { return nil }
        return first.answer == .durable ? answer : first.answer
    }

    func hasAnswered(_ member: MemberNumber) -> Bool { first?.member == member }

    static func == (a: Self, b: Self) -> Bool {
        a.place == b.place && a.successor == b.successor && a.first?.member == b.first?.member
            && a.first?.answer == b.first?.answer
    }
}

extension Layout {
    /// The slot of a group that is under way; nil for most. O(1) without one.
    func slotInHandover(of group: Group, owners: [MemberNumber]) -> SlotInHandover? {
        guard let move = handover(in: group),
            let place = owners.firstIndex(of: owner(of: group.partition, slot: move.slot))
        else { return nil }
        return SlotInHandover(place: place, successor: move.to)
    }
}

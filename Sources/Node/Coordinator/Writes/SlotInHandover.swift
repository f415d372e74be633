// A slot in handover counts when its owner and its successor both have a write (INV 18). So a quorum from before, during or after the
// handover overlaps every later one, and no write needs more than W slots.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The slot of a request's group that is in handover, with the first answer of its owner or successor.
struct SlotInHandover: Equatable {
    /// The owner's place in the preference list.
    let place: Int
    let successor: MemberNumber
    private var first: (member: MemberNumber, answer: Responder.Answer)?

    init(place: Int, successor: MemberNumber) {
        self.place = place
        self.successor = successor
    }

    /// Returns the slot's answer; nil until both nodes have answered. One failure decides at once.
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
    /// The group's slot in handover, if it has one. O(1) if it has none.
    func slotInHandover(of group: Group, owners: [MemberNumber]) -> SlotInHandover? {
        guard let move = handover(in: group),
            let place = owners.firstIndex(of: owner(of: group.partition, slot: move.slot))
        else { return nil }
        return SlotInHandover(place: place, successor: move.to)
    }
}

// Whom a write counts on. It waits for W of its N owners; what the others are told can leave with the next thing that is to be
// said to them, and so can what they answer: a process that is not woken takes no processor from requests, and one fsync covers
// more. So a node counts on the same owners whenever it can.
//
// What must hold: W owners are sent the write at once, and the others have it safe a few milliseconds later, whatever happens. So
// whoever is silent delays the writes that counted on it by no more than that, and soon none counts on it. A read that is sure to meet
// the write's quorum sees no difference; others may, and so the write counts on all where W is no majority. So it does where an owner is
// away or slow (this one too), and where members are in several zones: which of them is near is not known. An update of a counter, set or map is sent to
// all at once, since the next one acts on what the owner has that takes it; but it is seen there before any fsync, and that may wait instead.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The owners that one write counts on.
struct PreferredReplicas {
    /// By their places in the preference list, one bit each, without this node's own; none where nobody is spared.
    private(set) var countedOn: UInt32 = 0
    /// Whether the write does without the slot that is handed over, which counts only when two nodes have it.
    let sparesSuccessor: Bool

    /// `handedOver`: the place of the slot that has a successor. O(owners²).
    init(_ owners: [MemberNumber], _ asked: AskedQuorum, handedOver: Int?, at me: MemberNumber, sparesNone: Bool) {
        let sparesNone = sparesNone || asked.most >= owners.count || asked.quorum * 2 <= asked.n
        let spared = sparesNone ? nil : handedOver
        sparesSuccessor = spared != nil
        guard !sparesNone else { return }
        let wanted = spared.map { owners[$0] == me } == true ? asked.most : asked.most - 1
        // Those whose numbers follow its own, round the ring: each member is counted on by as many as every other.
        func distance(_ place: Int) -> UInt32 { owners[place].rawValue &- me.rawValue }
        func isCandidate(_ place: Int) -> Bool { place != spared && owners[place] != me }
        for place in owners.indices where isCandidate(place) {
            let nearer = owners.indices.count { isCandidate($0) && distance($0) < distance(place) }
            if nearer < wanted { countedOn |= 1 << place }
        }
    }

    /// Whether the owner at this place, which is another node, may take its time.
    func spares(_ place: Int) -> Bool { countedOn != 0 && countedOn & 1 << place == 0 }
}

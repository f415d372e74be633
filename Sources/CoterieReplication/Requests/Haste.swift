// Whom a write counts on. It waits for W of its N owners; what the others are told can leave with the next thing that is to be
// said to them, and so can what they answer: a process that is not woken takes no processor from requests, and one fsync covers
// more. So a node counts on the same owners whenever it can.
//
// What must hold: W owners are sent the write at once, and the others have it safe a few milliseconds later, whatever happens. So
// whoever is silent delays the writes that counted on it by no more than that, and soon none counts on it. A read that is sure to meet
// the write's quorum sees no difference; others may, and so the write counts on all where W is no majority. So it does where an owner is
// away or slow, and where members are in several zones: which of them is near is not known. An update of a counter, set or map is sent to
// all at once, since the next one acts on what the owner has that takes it; but it is seen there before any fsync, and that may wait instead.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The owners that one write counts on.
struct Haste {
    /// By their places in the preference list, one bit each, without this node's own; none where nobody is spared.
    private(set) var countedOn: UInt32 = 0
    /// Whether the write does without the slot that is handed over, which counts only when two nodes have it.
    let sparesSuccessor: Bool

    /// O(owners²).
    init(_ plan: RequestPlan, at me: MemberNumber, sparesNone: Bool) {
        let asked = plan.options.asked
        let sparesNone = sparesNone || asked.most >= plan.owners.count || asked.quorum * 2 <= asked.n
        let spared = sparesNone ? nil : plan.underWay?.place
        sparesSuccessor = spared != nil
        guard !sparesNone else { return }
        let wanted = spared.map { plan.owners[$0] == me } == true ? asked.most : asked.most - 1
        // Those whose numbers follow its own, round the ring: each member is counted on by as many as every other.
        func distance(_ place: Int) -> UInt32 { plan.owners[place].rawValue &- me.rawValue }
        func isCandidate(_ place: Int) -> Bool { place != spared && plan.owners[place] != me }
        for place in plan.owners.indices where isCandidate(place) {
            let nearer = plan.owners.indices.count { isCandidate($0) && distance($0) < distance(place) }
            if nearer < wanted { countedOn |= 1 << place }
        }
    }

    /// Whether the owner at this place, which is another node, may take its time.
    func spares(_ place: Int) -> Bool { countedOn != 0 && countedOn & 1 << place == 0 }
}

extension Peer {
    /// A write that takes so long was held up by whom it had counted on.
    private static let usualWrite = TimeSpan.milliseconds(10)
    /// One write that was held up weighs as much as so many that were not.
    private static let weight = 20
    private static let mostHeldUp = 5 * weight
    private static let patience = TimeSpan.seconds(10)

    /// A write that had counted on it has its quorum. Of writes side by side one is looked at: one pause holds up all that are under way,
    /// and says no more of a member for that.
    mutating func wasCountedOn(from asked: Instant, to now: Instant, hasAnswered: Bool) {
        guard !hasAnswered, now - asked >= Self.usualWrite else {
            guard writesHeldUp > 0, now - lookedAt >= Self.usualWrite else { return }
            writesHeldUp -= 1
            lookedAt = now
            return
        }
        guard asked >= heldUpUntil else { return }
        (heldUpUntil, lookedAt) = (now, now)
        writesHeldUp += Self.weight
        guard writesHeldUp > Self.mostHeldUp else { return }
        slowUntil = now + Self.patience
        writesHeldUp = Self.mostHeldUp / 2
    }

    /// It has refused a write, for its disk is full perhaps: the next ones would be refused, too.
    mutating func hasRefused(at now: Instant) { slowUntil = now + Self.patience }

    /// Whether writes may count on it.
    func isQuick(at now: Instant) -> Bool { isConnected && isAlive && slowUntil.map { $0 <= now } ?? true }
}

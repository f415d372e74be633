// A member that the next version leaves out ends, and takes its vote with it.
//
// What must hold: **it ends only when a majority of that version's voters has it durably.** The version was decided with its help,
// perhaps by it and one other. If that one alone had learnt it and then lost its disk, the rest would be left with the version before,
// in which they wait for the member that has gone: to be told who they are, and for their votes.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The version that leaves this member out, while too few are known to have it.
struct Dismissal {
    let layout: Layout
    /// Its voters that have told it: nobody else tells a version that is not durable there.
    var toldBy: Set<MemberNumber> = []
}

extension NodeMachine {
    /// Whether this member must go on for now, although it has heard that the version has no place for it. Behind a later version than
    /// the next it need not: a majority had the one before.
    func mustOutstay(_ newer: Layout, toldBy member: MemberNumber, _ effects: inout Effects) -> Bool {
        guard newer.member(me) == nil, newer.epoch.rawValue == layout.epoch.rawValue + 1 else { return false }
        if dismissal?.layout.epoch != newer.epoch {
            dismissal = Dismissal(layout: newer)
            spreadDismissal(&effects)
        }
        if newer.voters.contains(member) { dismissal?.toldBy.insert(member) }
        return dismissal?.toldBy.count ?? 0 <= newer.voters.count / 2
    }

    /// At first, and at each tick of anti-entropy. Who is still connected has not learnt it; who does tells it back.
    func spreadDismissal(_ effects: inout Effects) {
        guard let dismissal, dismissal.layout.epoch > layout.epoch else { return }
        tell(dismissal.layout.encoded(), to: Array(peers.keys), &effects)
    }
}

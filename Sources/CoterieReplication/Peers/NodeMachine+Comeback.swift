// Members dial a node that has started again each in its own time. Its first writes wait a moment for all owners: else they would pass by
// owners that are well, and that have no reason to doubt what they hold.
//
// What must hold: no write is refused for that, and none waits later than `hintAfter` behind the start.

import CoteriePrimitives
import CoterieWire

/// A start over a store that was in use before.
struct Comeback {
    /// Members that were not connected since.
    var unmet: Set<MemberNumber>
    /// So long writes wait for them.
    let until: Instant
}

extension NodeMachine {
    /// Some members may be connected before the machine starts.
    func comeBack(_ now: Now) {
        comeback = Comeback(unmet: Set(peers.keys), until: now.monotonic + settings.hintAfter)
        for member in peers.keys where isConnected(member) { meet(member, inSameLife: false) }
    }

    /// A member is connected. It may have written without this node, unless it is the one that has started anew.
    func meet(_ member: MemberNumber, inSameLife: Bool) {
        if comeback?.unmet.remove(member) != nil || inSameLife { arrears.doubtAll() }
        if comeback?.unmet.isEmpty == true { comeback = nil }
    }

    /// Whether the member has yet to be connected after this node's start, and is still waited for.
    func isAwaited(_ member: MemberNumber, _ now: Now) -> Bool {
        guard let comeback, now.monotonic < comeback.until else { return false }
        return comeback.unmet.contains(member) && mayComeBack(member)
    }

    /// Until when the request is parked; nil: not at all.
    func waitAfterStart(_ coordination: Coordination, _ now: Now) -> Instant? {
        guard let comeback, now.monotonic < comeback.until, coordination.request.operation.isWrite,
            coordination.owners(where: { isAwaited($0, now) }) > 0
        else { return nil }
        let until = min(comeback.until, endOfCourtesy(coordination, from: coordination.started))
        return now.monotonic < until ? until : nil
    }
}

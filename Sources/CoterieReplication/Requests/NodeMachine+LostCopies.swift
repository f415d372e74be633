// An owner that loses a record, or its disk, is restored from the other owners. They may answer before a write under way has reached
// them: then it has acknowledged a write that it has no more, and does not know it.
//
// What must hold: **a write that is answered is at as many owners as it has counted, once they are restored.** So another owner had it
// before each acknowledgement that counts was given, or the one who gave it is known to have kept it.
//
// - A coordinator that is an owner has the write before anybody else. Where it loses it itself, it counts itself no more.
// - One that is none (a fallback, or an owner until a moment ago) asks twice: the first quorum makes sure that owners have it, and the
//   second one counts.

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// The own record of a key is lost. O(requests under way).
    func withdrawFromWrites(of key: ObjectKey) {
        for slot in requests.ids {
            guard let coordination = requests[slot], case .writing(let machine) = coordination.phase,
                !coordination.isFallback, coordination.key == key
            else { continue }
            machine.ownCopyIsLost(by: me)
        }
    }

    /// Whether a write's quorum is the first of two. What only one owner has acknowledged goes with that owner's copy anyway.
    func mustAskAgain(_ machine: WriteMachine) -> Bool {
        machine.quorum.primary > 1 && !machine.owners.contains(me) && !machine.isAskedAgain
    }

    func askAgain(
        _ machine: WriteMachine, of coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        // A fallback's write does not follow the layout.
        guard coordination.plan.epoch == layout.epoch else {
            let text = "the layout changed before the owners had confirmed what a fallback wrote"
            fail(
                machine, of: coordination, slot, Failure(.insufficientReplicas, text, outcome: .unknown), now, &effects)
            return
        }
        respread(machine, of: coordination, slot, now, &effects)?.isAskedAgain = true
    }
}

// A read of all of a large object says what it has seen of it, and a replica that differs answers with a delta.
//
// What must hold: what is merged is what the whole objects would give, so it may be stored. A repair sends the whole, and is made once in a
// tick of anti-entropy, as that after projections is.
//
// A node that is no owner builds on what it has read last. That is no replica: it counts for no quorum, and **it is part of an answer only
// where the quorum has seen all that it has**, so nothing comes back whose marker is gone. Else the read begins anew without it. No repair
// is made of it: the first read in each tick does without it, and repairs.

import CoterieCausality

extension NodeMachine {
    /// Whether a client's read ends without looking for stale replicas, or repairing them.
    func putsOffRepair(_ machine: ReadMachine, _ coordination: Coordination, _ then: Coordination.ThenWhat) -> Bool {
        machine.mayPutOffRepair && then == .answer
            && (machine.buildsOnLastRead || repairedWhole.contains(coordination.key))
    }

    /// Of a read that is answered.
    func keepAsLastRead(_ machine: ReadMachine, _ coordination: Coordination) {
        guard machine.projection == nil, !coordination.plan.owners.contains(me) else { return }
        let state =
            engine.isLarge(machine.merged) ? LastReads.State(object: machine.merged, digest: machine.mergedDigest) : nil
        if let state, machine.buildsOnLastRead {
            lastReads.advance(to: state, of: coordination.key, limit: settings.lastReadBytes)
        } else {
            lastReads.keep(state, of: coordination.key, limit: settings.lastReadBytes)
        }
    }
}

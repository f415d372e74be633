// An update that acts on what its client saw, at an owner that has not seen all of that (INV 8), or on what may have changed
// while the owner was away: a quorum is read, what it found is merged here, and then the update's dots are minted.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Reads until what the update rests on is covered, once.
    func fetchWhatWasSeen(
        _ observed: VersionVector, over local: CausalObject, _ coordination: Coordination, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) throws(Failure) {
        // What is here covers it: then it is a majority that is wanted, and fallbacks are none.
        let isStrict = local.context.descends(observed)
        guard isStrict ? !coordination.hasReadMajority : !coordination.hasFetched else {
            throw Failure(.notInSync, "this owner could not take in what the update rests on (\(observed))")
        }
        if isStrict { coordination.hasReadMajority = true } else { coordination.hasFetched = true }
        counters.updatesBehind += 1
        coordination.request.options.floor = observed
        // Fallbacks may be the only ones that have it.
        var options = coordination.plan.options.readBefore()
        options.sloppy = !isStrict && coordination.plan.options.sloppy
        startRead(coordination, slot, options, .write, now, &effects)
    }

    /// Merges what the read found into the own object, and begins the write anew.
    func takeIn(
        _ found: (object: CausalObject, round: UInt64), over local: CausalObject, _ coordination: Coordination,
        _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        coordination.found = nil
        if needsClock(coordination, over: local) || needsClock(coordination, over: found.object) {
            return forwardForClock(coordination, slot, now, &effects)
        }
        if !found.object.isInTheState(of: local) {
            let store = Store(
                exchange: 0, epoch: layout.epoch, round: found.round, group: coordination.plan.group,
                key: coordination.key, object: found.object.encoded(), event: nil, durable: false)
            merge(store, over: .object(local), me, now, &effects)
        }
        resumeWrite(coordination, slot, now, &effects)
    }
}

// An update acts on what its owner holds. One that has missed writes would append to an old string, or count on from an old number: so it reads a
// majority first, until anti-entropy has brought what it missed.
//
// What must hold: no update is refused for that. Where no majority answers soon, it acts on what was found; one that waits for no
// majority itself does not read.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Begins the read; false where the write does without one.
    func catchUp(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) -> Bool {
        let read = coordination.plan.options.readBefore()
        let majority = read.asked.quorum
        guard case .update = coordination.request.operation, majority > 1, !settings.omitted.contains(.takingIn),
            coordination.plan.options.asked.most >= majority,
            arrears.contains(coordination.key, of: coordination.plan.group.partition, at: now.monotonic),
            coordination.owners(where: { $0 == me || isWell($0) }) >= majority
        else { return false }
        counters.updatesCatchingUp += 1
        deadlines.insert(slot, at: endOfCourtesy(coordination, from: now.monotonic))
        startRead(coordination, slot, read, .catchUp, now, &effects)
        return true
    }

    /// The read is decided, or has taken too long: the update goes on under another number, so that late answers count for no later read.
    func endCatchingUp(
        _ coordination: Coordination, _ machine: ReadMachine, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if machine.quorum.verdict == .enough {
            coordination.hasReadMajority = true
            if engine.isLarge(machine.merged) { arrears.remove(coordination.key) }
        }
        if coordination.ranking.stage == .mustRead {
            if machine.quorum.verdict == .enough {
                coordination.ranking.hasRead(machine.merged)
            } else {
                coordination.ranking.giveUp()
            }
        }
        if !machine.merged.isEmpty { coordination.found = (machine.merged, machine.round) }
        resumeWrite(coordination, renumberAfterWait(coordination, slot, now), now, &effects)
    }

    /// Fallbacks stand in no later than without the wait. A timer for the past would make this node seem late.
    func renumberAfterWait(_ coordination: Coordination, _ slot: UInt64, _ now: Now) -> UInt64 {
        let start = coordination.started + max(.zero, now.monotonic - coordination.started - settings.hintAfter)
        return renumber(coordination, slot, from: start)
    }
}

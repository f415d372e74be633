// What becomes of requests under way when the layout changes.
//
// What must hold: each goes on under the new layout, from the beginning of what can be begun anew, with the same dot if it has
// one: so its quorum is one of the new version's, and no client sees that anything happened. Late answers to what was asked
// under the old one count for nothing, since the request has another number.
//
// - A read is made anew. One that is answered and only waits to repair ends.
// - A write that has no dot yet begins anew.
// - A write that has one is sent to all who have a part in the key now; those who have it acknowledge again.
// - What another owner carries goes on there. A write that this node minted as a fallback goes on as it was: its hint finds
//   its way.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    func followWithRequests(_ now: Now, _ effects: inout Effects) {
        for slot in requests.ids {
            guard let coordination = requests.take(slot) else { continue }
            switch coordination.phase {
            case .forwarded: requests.put(coordination, at: slot)
            case .writing where coordination.isFallback: requests.put(coordination, at: slot)
            case .writing(let machine): respread(machine, of: coordination, slot, now, &effects)
            case .reading(_, .writeOff):
                refuse(coordination.target, Self.writeOffIsOvertaken, now, &effects)
                end(slot, coordination)
            case .reading(let machine, let then) where machine.isDecided || then == .nothing: end(slot, coordination)
            case .demanding(let demanding):
                forwards[demanding.id] = nil
                followAlone(coordination, slot, now, &effects)
            // It follows when its turn has come: its queue knows it by its number.
            case _ where coordination.turn.isWaiting: requests.put(coordination, at: slot)
            case .reading, .loading, .arrived, .parked, .ranking, .queued:
                followAlone(coordination, slot, now, &effects)
            }
        }
    }

    /// A request of which nothing was applied begins anew.
    func followAlone(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        let next = renumber(coordination, slot, from: now.monotonic)
        coordination.phase = .arrived
        coordination.found = nil
        coordination.actsOn = nil
        coordination.hasFetched = false
        coordination.hasReadMajority = false
        coordination.demanded = []
        coordination.ranking = Ranking()
        dispatch(coordination, next, now, &effects)
    }

    /// A request that found that there is a newer layout before anything was applied: it waits until this node has it too.
    func awaitLayout(_ coordination: Coordination, _ slot: UInt64) {
        coordination.phase = .arrived
        requests.put(coordination, at: slot)
    }

    /// The plan under the present layout.
    func planned(_ plan: RequestPlan) -> RequestPlan {
        let owners = layout.preferenceList(for: plan.group).primaries
        return RequestPlan(
            group: plan.group, owners: owners, underWay: layout.slotInHandover(of: plan.group, owners: owners),
            rule: plan.rule, options: plan.options, epoch: layout.epoch)
    }

    /// Gives a request another number: answers to what it has asked so far count for nothing. `start`: from when on owners are waited for.
    func renumber(_ coordination: Coordination, _ slot: UInt64, from start: Instant) -> UInt64 {
        requests.release(slot)
        coordination.plan = planned(coordination.plan)
        coordination.lookAt = whenToLook(coordination, from: start)
        let next = reserve(for: coordination)
        if coordination.request.operation.isWrite, let id = coordination.target.requestID {
            remembered.begin(id, slot: next)
        }
        return next
    }

    /// Sends a write that has its dot once more, and counts anew. Nil where that has ended it.
    @discardableResult
    func respread(
        _ machine: WriteMachine, of coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) -> WriteMachine? {
        let next = renumber(coordination, slot, from: now.monotonic)
        spread(
            coordination, machine.object, machine.object.encoded(), machine.event,
            keptFor: coordination.isFallback ? machine.target(of: me) : nil, round: machine.round, next, now, &effects)
        guard case .writing(let renewed)? = requests[next]?.phase else { return nil }
        if machine.hasLostOwnCopy { renewed.ownCopyIsLost(by: me) }
        return renewed
    }
}
